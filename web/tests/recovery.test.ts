/** History recovery: two officers open what nobody can open alone, and nobody can exchange anything on the way. */
import { Aes256Gcm, CipherSuite, DhkemP256HkdfSha256, HkdfSha256 } from "@hpke/core";
import { ed25519 } from "@noble/curves/ed25519.js";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import type { OpenRequestResponse } from "../src/client/encryption/recovery/api.ts";
import {
    createConsent,
    createRequest,
    deriveOfficerKeys,
    isSigned,
    openKeys,
    sealKeys,
    signOfficerKey,
    verifyOfficerKey,
    type PendingRequest,
} from "../src/client/encryption/recovery/sealing.ts";
import { formatCode, generateCode, officersToAgree, parseCode } from "../src/model/recovery.ts";

// The many iterations for each code only cost time here.
const deriveBits = crypto.subtle.deriveBits.bind(crypto.subtle);
vi.spyOn(crypto.subtle, "deriveBits").mockImplementation((algorithm, key, length) =>
    deriveBits(
        { ...(algorithm as Pbkdf2Params), ...("iterations" in (algorithm as object) ? { iterations: 10 } : {}) },
        key,
        length!,
    ),
);

const SECRETS = { cross_signing: { master_key: "a secret" }, backup: { key: "another one" } };
const toBase64 = (bytes: Uint8Array): string => btoa(String.fromCharCode(...bytes)).replace(/=+$/, "");

class Identity {
    readonly seed = crypto.getRandomValues(new Uint8Array(32));
    readonly privateKey = toBase64(this.seed);
    readonly masterKey = toBase64(ed25519.getPublicKey(this.seed));
    constructor(readonly id: string) {}
    readonly sign = async (text: string): Promise<string> =>
        toBase64(ed25519.sign(new TextEncoder().encode(text), this.seed));
}

/** Anna has sealed her keys for some officers and asks them from a new device. */
async function story(officerCount = 3) {
    const anna = new Identity("@anna:example.org");
    const officers = Array.from({ length: officerCount }, (_, index) => new Identity(`@officer${index}:example.org`));
    const keys = new Map<string, string>();
    for (const officer of officers) {
        const published = await signOfficerKey(officer.id, await deriveOfficerKeys(officer.privateKey), officer.sign);
        keys.set(officer.id, verifyOfficerKey(officer.id, published, officer.masterKey)!);
    }
    const seal = () =>
        sealKeys({
            userId: anna.id,
            masterKey: anna.masterKey,
            backupVersion: "1",
            secrets: SECRETS,
            officers: keys,
            sign: anna.sign,
        });
    const sealed = await seal();
    const { pending, body } = await createRequest(anna.id, sealed.id, [...keys.keys()]);
    const requestFor = (officer: Identity): OpenRequestResponse => ({
        ...{ user_id: anna.id, request_id: body.request_id, sealed_id: sealed.id, public_key: body.public_key },
        ...{
            proof: body.proofs[officer.id]!,
            share: sealed.shares[officer.id]!,
            created_ts: 0,
            expires_ts: 0,
            consents: [],
        },
    });
    const consent = async (
        officer: Identity,
        change: Partial<OpenRequestResponse> = {},
        code = pending.codes[officer.id]!,
    ) => {
        const officerKeys = await deriveOfficerKeys(officer.privateKey);
        return createConsent({
            request: { ...requestFor(officer), ...change },
            officerId: officer.id,
            officerKeys,
            masterKey: anna.masterKey,
            code,
        });
    };
    const share = async (officer: Identity) => ({
        user_id: officer.id,
        ...((await consent(officer)) as { share: string }),
    });
    return { anna, officers, seal, sealed, pending, consent, share };
}

test("any two officers together open the keys", async () => {
    await fc.assert(
        fc.asyncProperty(fc.integer({ min: 2, max: 7 }), fc.nat(), fc.nat(), async (count, first, step) => {
            const { anna, officers, sealed, pending, share } = await story(count);
            const one = officers[first % count]!;
            const other = officers[(first + 1 + (step % (count - 1))) % count]!;
            // The device stores the request between two visits.
            const stored = JSON.parse(JSON.stringify(pending)) as PendingRequest;
            expect(await openKeys(anna.id, stored, sealed.keys, [await share(one), await share(other)])).toEqual(
                SECRETS,
            );
        }),
        { numRuns: 8 },
    );
});

test("one share opens nothing, also if it is sent twice", async () => {
    const { anna, officers, sealed, pending, share } = await story();
    const only = await share(officers[0]!);
    expect(await openKeys(anna.id, pending, sealed.keys, [only])).toBeNull();
    expect(await openKeys(anna.id, pending, sealed.keys, [only, only])).toBeNull();
    expect(
        await openKeys(anna.id, pending, sealed.keys, [only, { user_id: officers[1]!.id, share: only.share }]),
    ).toBeNull();
});

test("an officer notices a wrong code, another officer's code, and an exchanged key of the request", async () => {
    const { anna, officers, sealed, pending, consent } = await story();
    const [one, other] = officers as [Identity, Identity];
    expect(await consent(one, {}, "0000000000000000")).toEqual({ problem: "wrong-code" });
    expect(await consent(one, {}, pending.codes[other.id])).toEqual({ problem: "wrong-code" });
    const { body: foreign } = await createRequest(anna.id, sealed.id, [one.id, other.id]);
    expect(await consent(one, { public_key: foreign.public_key })).toEqual({ problem: "wrong-code" });
    expect(await consent(one, { public_key: foreign.public_key, proof: foreign.proofs[one.id] })).toEqual({
        problem: "wrong-code",
    });
});

test("an officer notices shares that the person did not sign, or signed for something else", async () => {
    const { officers, seal, sealed, consent } = await story();
    const [one, other] = officers as [Identity, Identity];
    const [enc, encrypted] = sealed.shares[one.id]!.split(".");
    const forged = await new Identity("@server:example.org").sign("anything");
    for (const share of [
        `${enc}.${encrypted}.${forged}`,
        `${enc}.${encrypted}`,
        sealed.shares[other.id]!,
        (await seal()).shares[one.id]!,
    ]) {
        expect(await consent(one, { share })).toEqual({ problem: "wrong-signature" });
    }
    const reset = new Identity(one.id);
    expect(await consent(reset)).toEqual({ problem: "unreadable" });
});

test("the device notices an exchanged share and exchanged keys", async () => {
    const { anna, officers, seal, sealed, pending, share } = await story();
    const [one, other] = [await share(officers[0]!), await share(officers[1]!)];
    // The server knows the request's public key and can encrypt for it, but it does not know the code.
    const suite = new CipherSuite({ kem: new DhkemP256HkdfSha256(), kdf: new HkdfSha256(), aead: new Aes256Gcm() });
    const encode = (text: string) => new TextEncoder().encode(text);
    const recipientPublicKey = await suite.kem.deserializePublicKey(
        Uint8Array.from(atob(pending.publicKey), (letter) => letter.charCodeAt(0)),
    );
    const info = encode(["io.alphorn.recovery.consent", anna.id, pending.id, other.user_id, sealed.id].join("\n"));
    for (const psk of [undefined, { id: encode(pending.id), key: new Uint8Array(32) }]) {
        const { enc, ct } = await suite.seal({ recipientPublicKey, info, psk }, new Uint8Array(33));
        const forged = [enc, ct].map((part) => toBase64(new Uint8Array(part))).join(".");
        expect(await openKeys(anna.id, pending, sealed.keys, [one, { ...other, share: forged }])).toBeNull();
    }
    expect(await openKeys(anna.id, pending, (await seal()).keys, [one, other])).toBeNull();
    expect(await openKeys("@eve:example.org", pending, sealed.keys, [one, other])).toBeNull();
    expect(await openKeys(anna.id, pending, sealed.keys, [one, other])).toEqual(SECRETS);
});

test("an officer's key counts only with the signature of this officer", async () => {
    const [one, other] = [new Identity("@one:example.org"), new Identity("@other:example.org")];
    const keys = await deriveOfficerKeys(one.privateKey);
    const published = await signOfficerKey(one.id, keys, one.sign);
    // Every device of the officer derives the same key.
    expect(await signOfficerKey(one.id, await deriveOfficerKeys(one.privateKey), one.sign)).toBe(published);
    expect(verifyOfficerKey(one.id, published, one.masterKey)).toBe(published.split(".")[0]);
    expect(verifyOfficerKey(other.id, published, one.masterKey)).toBeNull();
    expect(verifyOfficerKey(one.id, published, other.masterKey)).toBeNull();
    expect(verifyOfficerKey(one.id, "", one.masterKey)).toBeNull();
    expect(isSigned(one.masterKey, "not Base64", "text")).toBe(false);
});

test("codes are sixteen digits, however they are typed", () => {
    const bytes = (count: number): Uint8Array =>
        Uint8Array.from({ length: count }, (_, index) => (index % 2 ? 255 : 137 + index));
    const code = generateCode(bytes);
    expect(code).toMatch(/^\d{16}$/);
    expect(formatCode("1234567890123456")).toBe("1234 5678 9012 3456");
    for (const typed of ["1234567890123456", " 1234 5678-9012.3456 ", "1234\u00a05678\u202f9012 3456"])
        expect(parseCode(typed)).toBe("1234567890123456");
    for (const typed of ["", "1234", "1234 5678 9012 345x", "1234 5678 9012 34567"])
        expect(parseCode(typed)).toBeNull();
});

test("a person agrees again to officers who are new or whose keys have changed", () => {
    const officer = (id: string, masterKey: string | null, changed = false) => ({
        id,
        name: id,
        masterKey,
        publicKey: null,
        changed,
    });
    const officers = [
        officer("known", "A"),
        officer("new", "B"),
        officer("other-keys", "C"),
        officer("first-keys", "D"),
        officer("no-keys", null),
        officer("suspicious", "E", true),
    ];
    const agreed = { known: "A", "other-keys": "X", "first-keys": "", "no-keys": "", suspicious: "" };
    expect(officersToAgree(officers, agreed).map(({ id }) => id)).toEqual(["new", "other-keys", "suspicious"]);
    expect(officersToAgree(officers, null)).toEqual(officers);
});
