/** Tests each way to the port of calls: this device sends packets to itself through the TURN server. */
import type { MatrixClient } from "matrix-js-sdk";
import type { LineQuality, LineResult } from "../../model/lineTest.ts";
import { request } from "../request.ts";
import { logged } from "../../model/failureLog.ts";

const CONNECT_TIMEOUT_MS = 12_000;
/** Two seconds of packets, as frequent as those of a voice. */
const PACKETS = 100;
const PACKET_INTERVAL_MS = 20;
/** Packets that take longer count as lost. */
const LATE_MS = 1_500;
const CHANNEL = { negotiated: true, id: 0, ordered: false, maxRetransmits: 0 };

interface TurnServer {
    uris?: string[];
    username?: string;
    password?: string;
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export async function testLine(client: MatrixClient): Promise<LineResult[]> {
    const { uris = [], username, password } = await request<TurnServer>(client, "GET", "/voip/turnServer");
    return Promise.all(
        uris.map(async (url) => ({ url, quality: await testServer({ urls: url, username, credential: password }) })),
    );
}

async function testServer(server: RTCIceServer): Promise<LineQuality | null> {
    const create = () => new RTCPeerConnection({ iceServers: [server], iceTransportPolicy: "relay" });
    const [sender, receiver] = [create(), create()];
    try {
        const [outgoing, incoming] = [sender.createDataChannel("", CHANNEL), receiver.createDataChannel("", CHANNEL)];
        const opened = new Promise((resolve) => outgoing.addEventListener("open", resolve));
        await connect(sender, receiver);
        return (await Promise.race([opened, pause(CONNECT_TIMEOUT_MS)])) ? await measure(outgoing, incoming) : null;
    } finally {
        sender.close();
        receiver.close();
    }
}

async function connect(one: RTCPeerConnection, other: RTCPeerConnection): Promise<void> {
    for (const [from, to] of [
        [one, other],
        [other, one],
    ] as const) {
        from.addEventListener("icecandidate", ({ candidate }) => {
            if (candidate) to.addIceCandidate(candidate).catch(logged("lineTest"));
        });
        await from.setLocalDescription();
        await to.setRemoteDescription(from.localDescription!);
    }
}

async function measure(outgoing: RTCDataChannel, incoming: RTCDataChannel): Promise<LineQuality | null> {
    const delays: number[] = [];
    incoming.addEventListener("message", ({ data }) => delays.push(performance.now() - Number(data)));
    for (let count = 0; count < PACKETS && outgoing.readyState === "open"; count++) {
        outgoing.send(String(performance.now()));
        await pause(PACKET_INTERVAL_MS);
    }
    if (delays.length < PACKETS) await pause(LATE_MS);
    const median = delays.sort((a, b) => a - b)[Math.floor(delays.length / 2)];
    if (median === undefined) return null;
    return { delayMs: Math.ceil(median), lossPercent: Math.round(100 * (1 - delays.length / PACKETS)) };
}
