// Lets a page behave as behind a firewall, and finds out how its media travels.
import { connectionStatistics } from "./media.mjs";

/** From now on, the page reaches the server only in this way: "ice-tcp", "turn-tcp" or "turn-tls". */
export function allowOnly(page, way) {
    return page.evaluate((allowed) => {
        const isAllowed = (url) =>
            url.endsWith("=tcp") && allowed === (url.startsWith("turns:") ? "turn-tls" : "turn-tcp");
        const restrict = (configuration) => ({
            ...configuration,
            iceTransportPolicy: allowed === "ice-tcp" ? "all" : "relay",
            iceServers: (configuration.iceServers ?? [])
                .map((server) => ({ ...server, urls: [server.urls].flat().filter(isAllowed) }))
                .filter(({ urls }) => urls.length > 0),
        });
        globalThis.Unrestricted ??= globalThis.RTCPeerConnection;
        globalThis.RTCPeerConnection = class extends globalThis.Unrestricted {
            constructor(configuration = {}) {
                super(restrict(configuration));
            }
            setConfiguration(configuration) {
                super.setConfiguration(restrict(configuration));
            }
            setRemoteDescription({ type, sdp }) {
                const withoutUdp = sdp.replace(/a=candidate:\S+ \d+ udp .*\r\n/g, "");
                return super.setRemoteDescription({ type, sdp: allowed === "ice-tcp" ? withoutUdp : sdp });
            }
        };
    }, way);
}

/** Returns the page's end of its media connection. */
export async function localCandidate(page) {
    const statistics = await connectionStatistics(page);
    const find = (id) => statistics.find((entry) => entry.id === id);
    const pair = find(statistics.find(({ type }) => type === "transport").selectedCandidatePairId);
    return find(pair.localCandidateId);
}

/** Returns one of the ways of `allowOnly`, or "ice-udp". */
export async function wayOf(page) {
    const { relayProtocol, protocol } = await localCandidate(page);
    return relayProtocol ? `turn-${relayProtocol}` : `ice-${protocol}`;
}
