// A reviewer requests a case, two people approve it, and three officers open it. See docs/reference/case-proofs.md.
import { createWriteStream, writeFileSync } from "node:fs";
import { pipeline } from "node:stream/promises";
import { TestUser } from "../js-sdk/test-user.mjs";
import { SERVER_NAME } from "./cluster.mjs";
import { seconds, sha256 } from "./support.mjs";

const API = "/_alphorn/v1/cases";
const CASE = `${API}/requests/drill`;

const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");

/** Signs in on a verified device. Returns a function that signs a statement with it, and sends that. */
async function signer(cluster, { name, password, id }) {
    const user = await TestUser.login(cluster.urls[0], name, password, "Cases");
    await user.crypto.bootstrapCrossSigning({ authUploadDeviceSigningKeys: (request) => user.withPassword(request) });
    const session = { token: user.client.getAccessToken() };
    return async (path, purpose, statement) => {
        const [header, payload] = [{ alg: "Ed25519", typ: `alphorn-case-${purpose}`, kid: id }, statement].map(encode);
        const signatures = JSON.parse((await user.crypto.olmMachine.sign(`${header}.${payload}`)).asJSON());
        const signature = Buffer.from(signatures[id][`ed25519:${user.client.getDeviceId()}`], "base64");
        const jws = { payload, signatures: [{ protected: header, signature: signature.toString("base64url") }] };
        await cluster.call(session, "PUT", path, jws);
        user.stop();
        return payload;
    };
}

/** Writes `trust.json` and the folder `export`, with everything that the rooms got since a time. */
export async function exportCase(cluster, [requester, ...approvers], rooms, from_ms) {
    const [send, now] = [await signer(cluster, requester), Date.now()];
    const request = await send(CASE, "request", {
        id: "drill",
        server: SERVER_NAME,
        requester: requester.id,
        rooms: rooms.map(({ id, name }) => ({ room_id: id, name })),
        from_ms,
        until_ms: now,
        reason: "Drill",
        created_at: now,
        expires_at: now + 24 * 3_600_000,
    });
    for (const person of approvers) {
        const decision = { request_sha256: sha256(request), approves: true, reason: "", signed_at: Date.now() };
        await (await signer(cluster, person))(`${CASE}/decision`, "decision", decision);
    }
    const [trust, bundle, caseFile] = ["trust.json", "bundle", "case"].map(cluster.file);
    writeFileSync(trust, JSON.stringify(await cluster.call(requester, "GET", `${API}/trust`)));
    const started = Date.now();
    await pipeline((await cluster.request(requester, "GET", `${CASE}/bundle`)).body, createWriteStream(bundle));
    const shares = [1, 3, 5].map((number) => `--share=${cluster.file(`ceremony/share-${number}.txt`)}`);
    const files = ["--trust", trust, "--archive", cluster.file("ceremony/archive.json"), "--out", caseFile];
    await cluster.command("case", "open", bundle, ...files, ...shares, "--yes");
    await cluster.command("case", "export", caseFile, cluster.file("export"));
    console.log(`# downloading, opening and exporting the case took ${seconds(Date.now() - started)}`);
}
