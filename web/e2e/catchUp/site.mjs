// The servers of the test of catching up.
import { Cluster, Node } from "../cluster.mjs";
import { Server } from "../harness.mjs";

export async function singleServer() {
    const server = await Server.start();
    const node = Object.assign(new Node(), { direct: server.api });

    return {
        server,
        url: server.api,
        api: (...request) => node.api(...request),
        person: (name) => Cluster.prototype.person.call({ nodes: [node] }, name),
        failNode: () => server.kill().then(() => server.up()),
        repairNode: async () => {},
        stop: () => server.stop(),
    };
}

/** Devices begin with the first node, which fails. The observer uses the last one. */
export async function threeNodes() {
    const cluster = await Cluster.start();
    const [first, , last] = cluster.nodes;

    return {
        url: first.direct,
        api: (...request) => last.api(...request),
        person: (name) => cluster.person(name),
        failNode: async () => first.kill(),
        repairNode: () => first.up(),
        stop: () => cluster.stop(),
    };
}
