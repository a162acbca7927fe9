/**
 * Browsers log every 404 as an error. For resources that often do not exist, the server is asked to answer 204 instead.
 * Callers receive the 404 that they expect.
 */

const OPTIONAL =
    /^[^?]*\/(_alphorn\/v1\/nodes|room_keys\/version|dehydrated_device|user\/[^/]+\/account_data\/[^/?]+)$/;

export async function fetchOptional(input: string | URL, init?: RequestInit): Promise<Response> {
    if ((init?.method ?? "GET") !== "GET" || !OPTIONAL.test(`${input}`)) return fetch(input, init);
    const response = await fetch(`${input}?io.alphorn.optional=true`, init);
    if (response.status !== 204) return response;
    const missing = Response.json({ errcode: "M_NOT_FOUND" }, { status: 404 });
    missing.headers.set("date", response.headers.get("date") ?? "");
    return missing;
}
