/**
 * The cryptography of history recovery: docs/decisions/0026-two-officers-open-lost-history.md. It uses neither the SDK nor
 * the server, and is loaded when it is needed.
 */
import { combine, split } from "shamir-secret-sharing";
import { CONSENTS_NEEDED, generateCode } from "../../../model/recovery.ts";
import { encode, fromBase64, hkdf, randomBytes, toBase64, toBase64Url, type Bytes } from "../../bytes.ts";
import { deriveKeyPair, isSigned, open, P256, seal, suite } from "../primitives.ts";
import type { OpenRequestResponse, RequestBody, SealedKeysBody } from "./api.ts";
import { logFailure } from "../../../model/failureLog.ts";

export { isSigned };

/** Signs a text with the cross-signing master key; returns the signature in Base64. */
export type Sign = (text: string) => Promise<string>;

/** What the device that makes a request has to remember until it is opened. */
export interface PendingRequest {
    id: string;
    sealedId: string;
    /** The code for each officer. */
    codes: Record<string, string>;
    publicKey: string;
    privateKey: JsonWebKey;
}

/** Why an officer cannot confirm a request. */
export type ShareProblem =
    /** The code does not belong to this request: mistyped, or somebody exchanged the request's key. */
    | "wrong-code"
    /** The person did not sign this share. */
    | "wrong-signature"
    /** It was encrypted for other keys of the officer. */
    | "unreadable";

const CODE_ITERATIONS = 600_000;
const SECRET_BYTES = 32;
const IV_BYTES = 12;

/** What is signed or authenticated: fields of one kind can never be taken for another. */
function statement(kind: string, ...fields: readonly string[]): string {
    return [`io.alphorn.recovery.${kind}`, ...fields].join("\n");
}

/**
 * The key pair of a recovery officer. It is derived from the private master key: every verified device of the officer has it,
 * and it changes with the officer's identity.
 */
export async function deriveOfficerKeys(privateMasterKey: string): Promise<CryptoKeyPair> {
    return deriveKeyPair(privateMasterKey, statement("officer_key"));
}

/** The officer's public key with the officer's signature, as it is published. */
export async function signOfficerKey(officerId: string, { publicKey }: CryptoKeyPair, sign: Sign): Promise<string> {
    const key = toBase64(await suite.kem.serializePublicKey(publicKey));
    return `${key}.${await sign(statement("officer_key", officerId, key))}`;
}

/** The officer's public key; null unless the officer signed it. */
export function verifyOfficerKey(officerId: string, published: string, masterKey: string): string | null {
    const [key = "", signature = ""] = published.split(".");
    return isSigned(masterKey, signature, statement("officer_key", officerId, key)) ? key : null;
}

/** The text by which the person's devices know to which officers the person agreed. */
export function agreementText(userId: string, officers: Readonly<Record<string, string>>): string {
    const entries = Object.entries(officers).map((entry) => entry.join(" "));
    return statement("agreement", userId, ...entries.sort());
}

/** Identifies what sealed keys depend on. It is part of their id, so that clients notice when they are outdated. */
export async function fingerprint(
    masterKey: string,
    backupVersion: string | null,
    officers: ReadonlyMap<string, string>,
): Promise<string> {
    const entries = [...officers].map((entry) => entry.join(" "));
    const text = statement("sealed_keys", masterKey, backupVersion ?? "", ...entries.sort());
    return toBase64Url(new Uint8Array(await crypto.subtle.digest("SHA-256", encode(text))));
}

interface SealInput {
    userId: string;
    masterKey: string;
    backupVersion: string | null;
    /** The secret keys, as JSON. */
    secrets: unknown;
    /** The public key of each officer. */
    officers: ReadonlyMap<string, string>;
    sign: Sign;
}

/** Encrypts secret keys so that any two of the officers can open them. */
export async function sealKeys({
    userId,
    masterKey,
    backupVersion,
    secrets,
    officers,
    sign,
}: SealInput): Promise<SealedKeysBody> {
    const id = `${toBase64Url(randomBytes(9))}.${await fingerprint(masterKey, backupVersion, officers)}`;
    const secret = randomBytes(SECRET_BYTES);
    const iv = randomBytes(IV_BYTES);
    const additionalData = encode(statement("keys", userId, id));
    const encrypted = await crypto.subtle.encrypt(
        { name: "AES-GCM", iv, additionalData },
        await aesKey(secret),
        encode(JSON.stringify(secrets)),
    );
    const parts = await split(secret, officers.size, CONSENTS_NEEDED);
    const shares: Record<string, string> = {};
    for (const [officerId, publicKey] of officers) {
        const recipientPublicKey = await suite.kem.deserializePublicKey(fromBase64(publicKey));
        const info = encode(statement("share", userId, id, officerId));
        const share = await seal({ recipientPublicKey, info }, parts.pop() as Bytes);
        shares[officerId] = `${share}.${await sign(statement("share", userId, id, officerId, share))}`;
    }
    return {
        id,
        master_key: masterKey,
        backup_version: backupVersion,
        keys: `${toBase64(iv)}.${toBase64(encrypted)}`,
        shares,
    };
}

/** Creates a request: what this device remembers, and what the server receives. */
export async function createRequest(
    userId: string,
    sealedId: string,
    officers: readonly string[],
): Promise<{ pending: PendingRequest; body: RequestBody }> {
    const keys = await suite.kem.generateKeyPair();
    const pending: PendingRequest = {
        id: toBase64Url(randomBytes(18)),
        sealedId,
        codes: Object.fromEntries(officers.map((officerId) => [officerId, generateCode(randomBytes)])),
        publicKey: toBase64(await suite.kem.serializePublicKey(keys.publicKey)),
        privateKey: await crypto.subtle.exportKey("jwk", keys.privateKey),
    };
    const prove = async (officerId: string): Promise<[string, string]> => {
        const { proofKey } = await codeKeys(pending.codes[officerId]!, userId, pending.id, officerId);
        const proof = await crypto.subtle.sign("HMAC", proofKey, encode(proofText(userId, officerId, pending)));
        return [officerId, toBase64(proof)];
    };
    const proofs = Object.fromEntries(await Promise.all(officers.map(prove)));
    return { pending, body: { request_id: pending.id, sealed_id: sealedId, public_key: pending.publicKey, proofs } };
}

function proofText(
    userId: string,
    officerId: string,
    { id, sealedId, publicKey }: Pick<PendingRequest, "id" | "sealedId" | "publicKey">,
): string {
    return statement("request", userId, id, officerId, sealedId, publicKey);
}

interface ConsentInput {
    request: Pick<OpenRequestResponse, "user_id" | "request_id" | "sealed_id" | "public_key" | "proof" | "share">;
    officerId: string;
    officerKeys: CryptoKeyPair;
    /** The master key of the person who asks, as the officer's client knows it. */
    masterKey: string;
    /** What the person told the officer. */
    code: string;
}

/** Opens an officer's share and encrypts it for the device that made the request. */
export async function createConsent({
    request,
    officerId,
    officerKeys,
    masterKey,
    code,
}: ConsentInput): Promise<{ share: string } | { problem: ShareProblem }> {
    const { user_id: userId, request_id: id, sealed_id: sealedId, public_key: publicKey } = request;
    const { proofKey, psk } = await codeKeys(code, userId, id, officerId);
    const text = encode(proofText(userId, officerId, { id, sealedId, publicKey }));
    if (!(await crypto.subtle.verify("HMAC", proofKey, fromBase64(request.proof), text)))
        return { problem: "wrong-code" };
    const [enc, encrypted, signature = ""] = request.share.split(".");
    const sealed = `${enc}.${encrypted}`;
    if (!isSigned(masterKey, signature, statement("share", userId, sealedId, officerId, sealed)))
        return { problem: "wrong-signature" };
    const share = await open(
        { recipientKey: officerKeys, info: encode(statement("share", userId, sealedId, officerId)) },
        sealed,
    );
    if (!share) return { problem: "unreadable" };
    const recipientPublicKey = await suite.kem.deserializePublicKey(fromBase64(publicKey));
    const info = encode(statement("consent", userId, id, officerId, sealedId));
    return { share: await seal({ recipientPublicKey, info, psk: { id: encode(id), key: psk } }, share) };
}

/** Combines the officers' shares and decrypts the secret keys. Null if somebody exchanged a share or the keys. */
export async function openKeys(
    userId: string,
    pending: PendingRequest,
    keys: string,
    consents: readonly { user_id: string; share?: string }[],
): Promise<unknown> {
    const recipientKey = {
        publicKey: await suite.kem.deserializePublicKey(fromBase64(pending.publicKey)),
        privateKey: await crypto.subtle.importKey("jwk", pending.privateKey, P256, false, ["deriveBits"]),
    };
    const shares: Bytes[] = [];
    for (const { user_id: officerId, share = "" } of consents) {
        const code = pending.codes[officerId];
        if (code === undefined) continue;
        const { psk } = await codeKeys(code, userId, pending.id, officerId);
        const info = encode(statement("consent", userId, pending.id, officerId, pending.sealedId));
        const opened = await open({ recipientKey, info, psk: { id: encode(pending.id), key: psk } }, share);
        if (opened) shares.push(opened);
    }
    if (shares.length < CONSENTS_NEEDED) return null;
    const [iv = "", encrypted = ""] = keys.split(".");
    const additionalData = encode(statement("keys", userId, pending.sealedId));
    try {
        const key = await aesKey((await combine(shares)) as Bytes);
        const opened = await crypto.subtle.decrypt(
            { name: "AES-GCM", iv: fromBase64(iv), additionalData },
            key,
            fromBase64(encrypted),
        );
        return JSON.parse(new TextDecoder().decode(opened));
    } catch (error) {
        logFailure("sealing", error);
        return null;
    }
}

/** Two independent keys from a code: one authenticates the request, the other one the share that the officer returns. */
async function codeKeys(
    code: string,
    userId: string,
    requestId: string,
    officerId: string,
): Promise<{ proofKey: CryptoKey; psk: Bytes }> {
    const material = await crypto.subtle.importKey("raw", encode(code), "PBKDF2", false, ["deriveBits"]);
    const salt = encode(statement("code", userId, requestId, officerId));
    const stretched = new Uint8Array(
        await crypto.subtle.deriveBits(
            { name: "PBKDF2", hash: "SHA-256", salt, iterations: CODE_ITERATIONS },
            material,
            256,
        ),
    );
    const [proof, psk] = await Promise.all([hkdf(stretched, "proof", 256), hkdf(stretched, "share", 256)]);
    return {
        proofKey: await crypto.subtle.importKey("raw", proof, { name: "HMAC", hash: "SHA-256" }, false, [
            "sign",
            "verify",
        ]),
        psk,
    };
}

function aesKey(secret: Bytes): Promise<CryptoKey> {
    return crypto.subtle.importKey("raw", secret, "AES-GCM", false, ["encrypt", "decrypt"]);
}
