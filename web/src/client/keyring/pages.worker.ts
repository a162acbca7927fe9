/** `/page-keys.js`, with which the server's own pages open a lock: crates/identity/signin/src/pages/keys.js. */
import { encodeRecoveryKey } from "matrix-js-sdk/lib/crypto-api/recovery-key.js";
import { encode, fromBase64, toBase64 } from "../bytes.ts";
import { digestOf } from "../session/credentials.ts";
import { createPasswordLock, openPasswordLock, seal, unseal, type PasswordLock, type Sealed } from "./locks.ts";

interface Opening {
    lock: PasswordLock;
    /** Empty unless the person has typed it on this page. */
    password: string;
    /** The result of the task `keep` on an earlier page. */
    sealedDigest: Sealed | null;
}

type Question = { flowId: string } & (
    | { task: "keep"; digest: string }
    | ({ task: "recoveryKey"; storageKey: Sealed } & Opening)
    | ({ task: "renew"; digest: string; salt?: string } & Opening)
);

async function answer(question: Question): Promise<unknown> {
    const flowKey = toBase64(encode(question.flowId));
    if (question.task === "keep") return seal(question.digest, flowKey, "page");

    const { lock, password, sealedDigest } = question;
    const digest = password ? await digestOf(password) : await unseal(sealedDigest ?? undefined, flowKey, "page");
    const masterKey = digest && (await openPasswordLock(lock, digest));
    if (!masterKey) return null;

    if (question.task === "renew")
        return JSON.stringify({
            replaces: lock.mac,
            lock: await createPasswordLock(masterKey, question.digest, question.salt),
        });

    const key = await unseal(question.storageKey, masterKey, "storage_key");
    return key && encodeRecoveryKey(fromBase64(key));
}

addEventListener("message", ({ data }: MessageEvent<Question>) => {
    answer(data).then(
        (result) => postMessage(result),
        () => postMessage(null),
    );
});
