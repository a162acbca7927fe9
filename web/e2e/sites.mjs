// Two servers that federate as sites, with mutual TLS and a link that can be cut.
import { generateKeyPairSync } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createConnection, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, program, run, Server } from "./harness.mjs";

const SITES = [
    { server: "hochmatt.test", name: "Hochmatt", labels: ["ch", "clinical"] },
    { server: "seeburg.test", name: "Seeburg", labels: ["ch"] },
];

/** Returns `{ hochmatt, seeburg, cut, heal, stop }`. */
export async function startSites({ isOneOrganisation = false } = {}) {
    const folder = mkdtempSync(join(tmpdir(), "alphorn-sites-"));
    const authority = join(folder, "authority");
    await run(program(), ["federation", "authority", authority]);
    const link = { isCut: false, sockets: new Set() };
    const sites = await Promise.all(SITES.map((site) => prepareSite({ ...site, isOneOrganisation }, authority, link)));
    const start = async (site) => {
        const prepare = (server) => configure(server, site, sites, authority);
        const server = await Server.start({ registration: "closed", settings: ["calls.listen=127.0.0.1:0"], prepare });
        site.web.port = server.port;
        return server;
    };
    const [hochmatt, seeburg] = await Promise.all(sites.map(start));
    const cut = () => {
        link.isCut = true;
        for (const socket of link.sockets) socket.destroy();
    };
    const heal = () => {
        link.isCut = false;
    };
    const stop = async () => {
        cut();
        for (const site of sites) for (const proxy of [site.proxy, site.webProxy]) proxy.close();
        await Promise.all([hochmatt.stop(), seeburg.stop()]);
        rmSync(folder, { recursive: true, force: true });
    };
    return { hochmatt, seeburg, cut, heal, stop };
}

/** Adds a certificate, a signing key, and the proxies through which the other site and its browsers connect. */
async function prepareSite(site, authority, link) {
    await run(program(), ["federation", "certificate", authority, site.server]);
    const { d, x } = generateKeyPairSync("ed25519").privateKey.export({ format: "jwk" });
    const [seed, key] = [d, x].map((text) => text.replaceAll("-", "+").replaceAll("_", "/"));
    const [port, web] = [await freePort(), { port: 0 }];
    const [proxy, webProxy] = [await startProxy({ port }, link), await startProxy(web, link)];
    return { ...site, seed, key, port, proxy, web, webProxy };
}

async function startProxy(target, link) {
    const proxy = createServer({ noDelay: true }, (socket) => {
        if (link.isCut) return socket.destroy();
        const upstream = createConnection({ port: target.port, host: "127.0.0.1", noDelay: true });
        link.sockets.add(socket);
        upstream.on("error", () => socket.destroy());
        socket.on("error", () => socket.destroy());
        socket.on("close", () => link.sockets.delete(socket) && upstream.destroy());
        socket.pipe(upstream).pipe(socket);
    });
    await new Promise((resolve) => proxy.listen(0, "127.0.0.1", resolve));
    return proxy;
}

function configure(server, own, sites, authority) {
    const entries = sites.map(
        (site) => `[federation.sites."${site.server}"]
name = "${site.name}"
addresses = ["127.0.0.1:${site.proxy.address().port}"]
labels = ${JSON.stringify(site.labels)}
accept_alerts = ${own.isOneOrganisation}
urls = ["http://127.0.0.1:${site.webProxy.address().port}"]
keys = { "ed25519:test" = "${site.key}" }`,
    );
    const config = `[federation]
enabled = true
name = "${own.name}"
labels = ${JSON.stringify(own.labels)}
probe_seconds = 1
site_ca_file = "${authority}/ca.pem"
site_cert_file = "${authority}/site-${own.server}.pem"
site_key_file = "${authority}/site-${own.server}.key"
site_listeners = ["127.0.0.1:${own.port}"]
${entries.join("\n")}
`;
    mkdirSync(join(server.folder, "data"), { mode: 0o700 });
    writeFileSync(join(server.folder, "data/signing.key"), `ed25519 test ${own.seed}\n`, { mode: 0o600 });
    writeFileSync(join(server.folder, "sites.toml"), config);
    server.name = own.server;
    server.options = ["--config", join(server.folder, "sites.toml")];
}
