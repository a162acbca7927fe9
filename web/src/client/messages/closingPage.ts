/** Deletions must not depend on the page: a phone freezes a hidden one, and a shared computer forgets a closed one. */
import type { MatrixClient } from "matrix-js-sdk";
import type { Continuity, SessionContinuity } from "../../continuity/continuity.ts";
import { DELETION, isUnsent } from "../../continuity/outbox/item.ts";
import { logged } from "../../model/failureLog.ts";
import { apiPath } from "../request.ts";

export function sendDeletionsWhenClosing(
    client: MatrixClient,
    continuity: Continuity,
    session: SessionContinuity,
    signal: AbortSignal,
): void {
    const hurry = (): void => void session.hurryDeletions().catch(logged("closingPage"));

    // Nothing that waits runs any more. These requests outlive the page, and the outbox may repeat them.
    const sendAtOnce = (): void => {
        const node = continuity.status.getSnapshot().nodes.find(({ state }) => state === "here")?.url ?? client.baseUrl;
        const headers = { authorization: `Bearer ${client.getAccessToken()}` };

        for (const item of session.outbox.getSnapshot().items) {
            if (item.type !== DELETION || !isUnsent(item)) continue;

            const path = apiPath`/_matrix/client/v3/rooms/${item.roomId}/redact/${String(item.content.redacts)}/${item.txnId}`;
            void fetch(node + path, { method: "PUT", headers, body: "{}", keepalive: true }).catch(
                logged("closingPage"),
            );
        }
    };

    globalThis.addEventListener?.("beforeunload", hurry, { signal });
    globalThis.addEventListener?.("pagehide", sendAtOnce, { signal });
    globalThis.document?.addEventListener?.("visibilitychange", () => document.hidden && hurry(), { signal });
}
