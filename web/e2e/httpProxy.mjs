// The HTTP proxy of a strict network. It reaches only the given ports of the loopback address, and can fail for a while.
import { createServer, request as forward } from "node:http";
import { connect } from "node:net";

const HOST = "127.0.0.1";

/** Plain requests go to `webPort`. `tunnelPorts` lists what CONNECT may reach, and can be replaced. */
export async function startHttpProxy(webPort, tunnelPorts) {
    const sockets = new Set();
    const dropAll = () => {
        for (const socket of sockets) socket.destroy();
    };
    let isCut = false;

    const server = createServer((request, response) => {
        if (isCut) return;

        const { pathname, search } = new URL(request.url);
        const { method, headers } = request;
        const onward = forward({ host: HOST, port: webPort, path: pathname + search, method, headers }, (answer) => {
            if (!isCut) answer.pipe(response.writeHead(answer.statusCode, answer.headers));
        });
        request.pipe(onward).on("error", () => response.destroy());
    });

    server.on("connection", (socket) => {
        sockets.add(socket);
        socket.on("close", () => sockets.delete(socket)).on("error", () => socket.destroy());
    });

    server.on("connect", (request, client) => {
        const port = Number(request.url.split(":").at(-1));
        if (isCut) return;
        if (!proxy.tunnelPorts.includes(port)) return void client.end("HTTP/1.1 403 Forbidden\r\n\r\n");

        const target = connect({ host: HOST, port, noDelay: true }, () => client.write("HTTP/1.1 200 OK\r\n\r\n"));
        for (const [from, to] of [
            [client, target],
            [target, client],
        ]) {
            from.on("data", (data) => isCut || to.write(data));
            from.on("close", () => isCut || to.destroy()).on("error", () => from.destroy());
        }
    });

    await new Promise((resolve) => server.listen(0, HOST, resolve));

    const proxy = {
        url: `http://${HOST}:${server.address().port}`,
        tunnelPorts,
        /** Swallows everything without a sign to either side, as a lift does. */
        cut() {
            isCut = true;
        },
        /** No connection survives, as in another network. */
        restore() {
            isCut = false;
            dropAll();
        },
        kill() {
            server.close();
            dropAll();
        },
    };

    return proxy;
}
