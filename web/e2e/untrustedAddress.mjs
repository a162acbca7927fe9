// A second address of a server, with a certificate that no browser trusts.
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";
import { freePort, run } from "./harness.mjs";

/** Returns the URL. It closes with the server. */
export async function untrustedAddress(server) {
    const key = join(server.folder, "untrusted.key");
    const cert = join(server.folder, "untrusted.pem");
    await run("openssl", [
        ..."req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost".split(" "),
        "-keyout",
        key,
        "-out",
        cert,
    ]);

    const proxy = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, (socket) =>
        pipeline(socket, connect(Number(new URL(server.url).port), "127.0.0.1"), socket, () => {}),
    );
    const port = await freePort();
    await new Promise((resolve) => proxy.listen(port, "127.0.0.1", resolve));

    server.guests.push({ kill: () => proxy.close() });
    return `https://localhost:${port}`;
}
