// The demo blocks outgoing requests with a proxy that refuses connections, and its server reports that as a fault.
// A real installation has no such proxy, so the pictures leave out this one finding and its alert.

/** Runs in the page, before the client. */
export function omitProxyWarning() {
    const realFetch = globalThis.fetch;
    globalThis.fetch = async (...request) => {
        const response = await realFetch(...request);
        if (!response.ok || !/\/(checks|alerts\?closed=false)$/.test(response.url)) return response;

        const { findings, alerts, ...rest } = await response.json();
        return Response.json({
            ...rest,
            findings: findings?.filter(({ id }) => id !== "egress"),
            alerts: alerts?.filter(({ title }) => !title.endsWith(": egress")),
        });
    };
}
