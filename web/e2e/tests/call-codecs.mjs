// Other clients can prefer other codecs than VP8. LiveKit's client sends each of them, and the receiver decodes it.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { until } from "../harness.mjs";
import { connectionStatistics, seenColours, withMedia } from "../media.mjs";

const LIVEKIT = fileURLToPath(new URL("../../node_modules/livekit-client/dist/", import.meta.url));

async function requestToken(server, person, room) {
    const openid = await (await server.as(person))("POST", `/user/${person.id}/openid/request_token`, {});
    const body = JSON.stringify({ room, openid_token: openid, device_id: "PHONE" });
    return (await fetch(`${server.api}/_alphorn/v1/calls/sfu/get`, { method: "POST", body })).json();
}

/** Runs in the page. */
async function connect({ url, jwt, worker }) {
    const { Room, ExternalE2EEKeyProvider } = globalThis.LivekitClient;
    const keyProvider = new ExternalE2EEKeyProvider();
    const room = new Room({ e2ee: { keyProvider, worker: new Worker(URL.createObjectURL(new Blob([worker]))) } });
    await keyProvider.setKey("a shared key");
    room.on("trackSubscribed", (track) => document.body.replaceChildren(track.attach()));
    await room.connect(url, jwt);
    globalThis.room = room;
}

/** Runs in the page. LiveKit's client cannot encrypt AV1. */
async function sendCamera(videoCodec) {
    const { localParticipant } = globalThis.room;
    for (const { track } of localParticipant.trackPublications.values()) await localParticipant.unpublishTrack(track);
    await globalThis.room.setE2EEEnabled(videoCodec !== "av1");
    const [camera] = (await navigator.mediaDevices.getUserMedia({ video: true })).getTracks();
    await localParticipant.publishTrack(camera, { videoCodec, source: "camera", backupCodec: false });
}

async function join({ server, browser }, person, room) {
    const media = withMedia({ colour: "red", frameMs: 100 });
    const page = await browser.visit({ url: `${server.api}/health` }, { ...media, bypassCSP: true });
    const worker = readFileSync(`${LIVEKIT}livekit-client.e2ee.worker.js`, "utf8");
    await page.addScriptTag({ path: `${LIVEKIT}livekit-client.umd.js` });
    await page.evaluate(connect, { ...(await requestToken(server, person, room)), worker });
    return page;
}

/** The number of pictures that were decoded without key frames, which a receiver requests if it cannot decode. */
async function decodedPictures(page, codec) {
    const statistics = await connectionStatistics(page);
    const nameOf = ({ codecId }) => statistics.find(({ id }) => id === codecId)?.mimeType.toLowerCase();
    const streams = statistics.filter((it) => it.type === "inbound-rtp" && nameOf(it) === `video/${codec}`);
    return streams.reduce((sum, stream) => sum + stream.framesDecoded - stream.keyFramesDecoded, 0);
}

async function sendAllCodecs(world) {
    const { server } = world;
    const [anna, beat] = [await server.person("anna"), await server.person("beat")];
    const { room_id: room } = await (await server.as(anna))("POST", "/createRoom", { preset: "public_chat" });
    await (await server.as(beat))("POST", `/rooms/${encodeURIComponent(room)}/join`, {});
    const [sender, receiver] = [await join(world, anna, room), await join(world, beat, room)];
    for (const codec of ["av1", "h264", "vp9"]) {
        await sender.evaluate(sendCamera, codec);
        const before = await until(`${codec} arrives`, () => decodedPictures(receiver, codec));
        await until(`${codec} continues`, async () => (await decodedPictures(receiver, codec)) > before + 10);
        await until(`${codec} is seen`, async () => (await seenColours(receiver.locator("video"))) === "red white");
    }
}

export const tests = {
    "pictures arrive in AV1, H.264 and VP9": Object.assign(sendAllCodecs, {
        server: { settings: ["calls.listen=127.0.0.1:0"], publicUrl: true },
    }),
};
