// Delays datagrams on their way to a server and back, because not all kernels have netem. TCP passes without a delay.
import { createSocket } from "node:dgram";
import { createConnection, createServer, isIPv6 } from "node:net";

/** Forwards a port of the address `from` to the same port of `to`. `delayMs` of the result applies to each direction. */
export function startDelayProxy(from, to, port) {
    const proxy = { delayMs: 0 };
    const open = () => createSocket(isIPv6(from) ? "udp6" : "udp4").unref();
    // Firewall rules can refuse a datagram.
    const send = (socket, ...what) => setTimeout(() => socket.send(...what, () => undefined), proxy.delayMs);
    const [front, upstreams] = [open(), new Map()];
    front.bind(port, from).on("message", (datagram, client) => {
        const name = `${client.address} ${client.port}`;
        const reply = (response) => send(front, response, client.port, client.address);
        if (!upstreams.has(name)) upstreams.set(name, open().bind(0, to).on("message", reply));
        send(upstreams.get(name), datagram, port, to);
    });
    const streams = createServer({ noDelay: true }, (socket) => {
        const upstream = createConnection({ port, host: to, noDelay: true }).on("error", () => socket.destroy());
        socket.unref().on("error", () => upstream.destroy());
        socket.pipe(upstream.unref()).pipe(socket);
    });
    streams.listen(port, from).unref();
    return proxy;
}
