// The line between a browser and a server: counts requests and bytes, and limits the speed towards the browser. Unlike
// the browser's own throttling, it also applies to workers.
import { existsSync, readFileSync } from "node:fs";
import { createServer, request as forward } from "node:http";
import { extname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const PACKET_BYTES = 2_800;
const ROUND_TRIP_MS = 40;
const TYPES = {
    ".html": "text/html",
    ".js": "text/javascript",
    ".css": "text/css",
    ".wasm": "application/wasm",
    ".svg": "image/svg+xml",
};

/** A file of the client, with the compression and caching of the server. */
function fileOf(build, url) {
    const { pathname } = new URL(url, "http://localhost");
    const path = join(build, pathname === "/" ? "index.html" : pathname);
    if (!existsSync(path)) return null;
    const packed = existsSync(`${path}.br`);
    const headers = {
        "content-type": TYPES[extname(path)] ?? "application/octet-stream",
        "cache-control": pathname.startsWith("/assets/") ? "public, max-age=31536000, immutable" : "no-cache",
        ...(packed && { "content-encoding": "br" }),
    };
    return { status: 200, headers, body: readFileSync(packed ? `${path}.br` : path) };
}

async function responseOf(api, request) {
    const { method, headers: sent, url: path } = request;
    const answer = await new Promise((resolve, reject) =>
        request.pipe(forward(api, { method, headers: sent, path }, resolve).on("error", reject)),
    );
    const { "transfer-encoding": _, ...headers } = answer.headers;
    return { status: answer.statusCode, headers, body: Buffer.concat(await answer.toArray()) };
}

/** Serves the client in the folder `build`, and forwards everything else to `api`. `mbit` can be infinite. */
export async function startLine(api, build, mbit) {
    const line = { requests: [], bytes: 0 };
    const isLimited = Number.isFinite(mbit);
    let freeAt = 0;
    /** Responses take turns, packet by packet. */
    const transmit = async (bytes) => {
        if (isLimited) {
            freeAt = Math.max(freeAt, performance.now() - 5) + (bytes * 8) / (mbit * 1000);
            await sleep(Math.max(0, freeAt - performance.now()));
        }
        line.bytes += bytes;
    };
    const answer = async (request, response) => {
        const entry = { path: request.url, at: Date.now(), size: 0 };
        line.requests.push(entry);
        if (isLimited) await sleep(ROUND_TRIP_MS);
        const { status, headers, body } = fileOf(build, request.url) ?? (await responseOf(api, request));
        await transmit(JSON.stringify(headers).length);
        response.writeHead(status, { ...headers, "content-length": body.length });
        const step = isLimited ? PACKET_BYTES : body.length;
        for (let at = 0; at < body.length && !response.destroyed; at += step) {
            const packet = body.subarray(at, at + step);
            await transmit(packet.length);
            response.write(packet);
        }
        response.end();
        Object.assign(entry, { end: Date.now(), size: body.length });
    };
    const front = createServer((request, response) => answer(request, response).catch(() => response.destroy()));
    await new Promise((resolve) => front.listen(0, "127.0.0.1", resolve));
    line.url = `http://localhost:${front.address().port}`;
    line.stop = () => front.close().closeAllConnections();
    return line;
}
