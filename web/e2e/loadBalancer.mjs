// A load balancer for clients that know only one address. As docs/calls/cluster.md recommends, it checks the nodes twice a
// second, and closes the connections to one that does not respond.
import { once } from "node:events";
import { createConnection, createServer } from "node:net";

const CHECK_INTERVAL_MS = 500;
const CHECK_TIMEOUT_MS = 1_000;

export class LoadBalancer {
    /** The node that received the last WebSocket. */
    callNode = null;
    #backends = [];

    static async start() {
        const balancer = new LoadBalancer();
        const server = createServer({ noDelay: true }, (socket) => void balancer.#forward(socket));
        await once(server.listen(0, "127.0.0.1").unref(), "listening");
        balancer.url = `http://127.0.0.1:${server.address().port}`;
        return balancer;
    }

    add(node) {
        const backend = { node, isReady: true, sockets: new Set() };
        this.#backends.push(backend);
        setInterval(async () => {
            const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
            const response = await fetch(`${node.direct}/ready`, { signal }).catch(() => null);
            backend.isReady = response?.ok === true;
            if (!response) for (const socket of backend.sockets) socket.destroy();
        }, CHECK_INTERVAL_MS).unref();
    }

    async #forward(socket) {
        socket.on("error", () => undefined);
        for (const { node, sockets } of this.#backends.filter(({ isReady }) => isReady)) {
            const { port, hostname } = new URL(node.direct);
            const upstream = createConnection({ port, host: hostname, noDelay: true });
            if (!(await once(upstream, "connect").catch(() => false))) continue;
            sockets.add(socket);
            upstream.on("error", () => socket.destroy());
            socket.on("close", () => sockets.delete(socket) && upstream.destroy());
            socket.once("data", (request) => {
                if (/upgrade: websocket/i.test(request)) this.callNode = node;
            });
            return socket.pipe(upstream).pipe(socket);
        }
        socket.destroy();
    }
}
