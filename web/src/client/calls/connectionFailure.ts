/** Finds out why the WebSocket of a call was not established, which browsers do not reveal. */
import { ConnectionError, ConnectionErrorReason } from "livekit-client";
import type { FailureKind } from "../failures.ts";
import { socketUrl } from "./callAccess.ts";

const PROBE_TIMEOUT_MS = 3_000;
const KIND_BY_STATUS: Record<number, FailureKind> = { 200: "call-socket", 429: "call-overload", 503: "call-overload" };

export async function connectionFailure(error: unknown, node: string, token: string): Promise<FailureKind> {
    if (!(error instanceof ConnectionError)) return "unknown";

    switch (error.reason) {
        case ConnectionErrorReason.LeaveRequest:
            return "call-full";
        case ConnectionErrorReason.Timeout:
            // The socket is open, and the server has not found the time to greet.
            return error.message.includes("first message") ? "call-overload" : probe(node, token);
        case ConnectionErrorReason.WebSocket:
            return probe(node, token);
        case ConnectionErrorReason.NotAllowed:
            return "unknown";
        default:
            return "call-no-server";
    }
}

/** Makes the same request without a WebSocket. If that works, something on the way blocks them. */
function probe(node: string, token: string): Promise<FailureKind> {
    const url = `${socketUrl(node).replace(/^ws/, "http")}/rtc/validate`;
    const headers = { Authorization: `Bearer ${token}` };

    return fetch(url, { headers, signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }).then(
        ({ status }) => KIND_BY_STATUS[status] ?? "call-no-server",
        () => "call-no-server",
    );
}
