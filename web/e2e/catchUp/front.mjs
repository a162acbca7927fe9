// The address at which browsers reach the server. It can fail, outlasts an upgrade, and sees the requests of workers too.
import { once } from "node:events";
import { createServer, request as forward } from "node:http";
import { freePort } from "../harness.mjs";

const HOST = "127.0.0.1";
/** A sync has at most this many events of a room, so that a few messages cause a gap. */
export const SYNC_EVENTS_MAX = 4;

export class Front {
    /** @type {{ method: string, path: string, mayBeCached?: boolean }[]} */
    requests = [];
    #listener = createServer((request, response) => this.#forward(request, response));

    /** @param {import("../harness.mjs").Server} server */
    static async start(server) {
        const port = await freePort();
        const front = Object.assign(new Front(), { server, port, url: `http://localhost:${port}` });
        await front.restore();

        return front;
    }

    get isCut() {
        return !this.#listener.listening;
    }

    cut() {
        this.#listener.close().closeAllConnections();
    }

    async restore() {
        if (this.isCut) await once(this.#listener.listen(this.port, HOST), "listening");
    }

    #forward(request, response) {
        const { method, headers } = request;
        const entry = { method, path: request.url };
        this.requests.push(entry);

        const { port } = new URL(this.server.url);
        const onward = forward({ host: HOST, port, method, headers, path: shortened(request.url) }, (answer) => {
            entry.mayBeCached = method === "GET" && !answer.headers["cache-control"]?.includes("no-store");
            answer.on("error", () => response.destroy()).pipe(response.writeHead(answer.statusCode, answer.headers));
        });
        request.pipe(onward).on("error", () => response.destroy());
        response.on("close", () => response.writableFinished || onward.destroy());
    }
}

/** A server may always return fewer events than it was asked for. */
function shortened(path) {
    const { pathname, searchParams: query } = new URL(path, "http://localhost");
    if (!pathname.endsWith("/sync") || !query.get("filter")?.startsWith("{")) return path;

    const filter = JSON.parse(query.get("filter"));
    if (filter.room?.timeline) filter.room.timeline.limit = SYNC_EVENTS_MAX;
    query.set("filter", JSON.stringify(filter));

    return `${pathname}?${query}`;
}
