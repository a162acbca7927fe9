import {
    DeviceId,
    EncryptionSettings,
    initAsync,
    OlmMachine,
    RoomId,
    UserId,
    DecryptionSettings,
    TrustRequirement,
} from "@matrix-org/matrix-sdk-crypto-wasm";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isOfMegolmSession } from "../src/client/encryption/primitives.ts";
import { digitsOf, identityCode } from "../src/client/keyring/repair/identityCode.ts";
import { advanceSessionKey } from "../src/client/keyring/repair/ratchet.ts";
import { withinLimit } from "../src/client/keyring/storage.ts";
import { decide, firstOfRecentDays, gapState, type Case, type OwnGap, type Verdict } from "../src/model/keyRepair.ts";
import { messageIndex } from "../src/model/megolm.ts";
import { pairingUrl, parsePairingUrl } from "../src/model/pairing.ts";

const firstSignIn: Case = {
    isForbidden: false,
    isMember: true,
    entitlement: "recipient",
    addressee: "keyless-account",
    isRecent: true,
    sharesHistory: true,
    hasClass: false,
    hasFirstIdentity: true,
    isNewcomer: false,
    isInviter: false,
    isConfirmed: undefined,
    isWelcomed: undefined,
};
const newcomer: Partial<Case> = { entitlement: "shared_history", addressee: "others", isNewcomer: true };
const reset: Partial<Case> = { addressee: "another-identity", hasFirstIdentity: false };

test.each<[string, Partial<Case>, Verdict]>([
    ["a lost key", { addressee: "this-identity", isRecent: false, hasFirstIdentity: false, hasClass: true }, "pass"],
    ["a lost key after a refusal", { addressee: "this-identity", isConfirmed: false, isWelcomed: false }, "pass"],
    ["a first sign-in", {}, "pass-recent"],
    ["a first sign-in in a large room", { addressee: "unlisted" }, "pass-recent"],
    ["a first sign-in, and an older message", { isRecent: false }, "confirm"],
    ["a first sign-in in a room with a class", { hasClass: true }, "confirm"],
    ["a first sign-in, and a message of another app", { addressee: "unknown" }, "confirm"],
    ["the second identity of an account that had none", { hasFirstIdentity: false }, "confirm"],
    ["a reset", reset, "confirm"],
    ["a reset that the server hides", { addressee: "another-identity", isNewcomer: true }, "confirm"],
    ["a reset, after its code", { ...reset, isConfirmed: true, sharesHistory: false }, "pass-earlier"],
    ["a reset, after a click for a newcomer", { ...reset, isWelcomed: true }, "confirm"],
    ["a reset, after a refusal", { ...reset, isConfirmed: false }, "decline"],
    ["a newcomer", newcomer, "welcome"],
    ["a newcomer whom the server calls a recipient", { ...newcomer, entitlement: "recipient" }, "welcome"],
    ["a newcomer, after a click", { ...newcomer, isWelcomed: true, isRecent: false }, "pass-earlier"],
    ["a click for a newcomer, and a message for her account", { isWelcomed: true, addressee: "unknown" }, "confirm"],
    ["a newcomer, after a refusal", { ...newcomer, isWelcomed: false }, "decline"],
    ["a newcomer whom this user has verified", { ...newcomer, isConfirmed: true }, "welcome"],
    ["an invitee's first sign-in", { ...newcomer, isInviter: true }, "pass-recent"],
    ["an invitee's first sign-in, and an older message", { ...newcomer, isInviter: true, isRecent: false }, "welcome"],
    ["somebody who joined long ago", { ...newcomer, isNewcomer: false }, "confirm"],
])("a request for a key: %s", (_, facts, verdict) => {
    expect(decide({ ...firstSignIn, ...facts })).toBe(verdict);
});

const flag = fc.boolean();
const answer = fc.constantFrom(true, false, undefined);
const anyCase = fc.record<Case>({
    isForbidden: flag,
    isMember: flag,
    entitlement: fc.constantFrom("recipient", "shared_history", "none", undefined),
    addressee: fc.constantFrom("this-identity", "another-identity", "keyless-account", "others", "unlisted", "unknown"),
    isRecent: flag,
    sharesHistory: flag,
    hasClass: flag,
    hasFirstIdentity: flag,
    isNewcomer: flag,
    isInviter: flag,
    isConfirmed: answer,
    isWelcomed: answer,
});

test("whatever the server says, a key moves only on the author's record or the user's own answer", async () => {
    const holds = (facts: Case): void => {
        if (!decide(facts).startsWith("pass")) return;

        expect(facts.isMember && !facts.isForbidden).toBe(true);
        if (facts.addressee === "others") expect(facts.sharesHistory).toBe(true);
        if (facts.addressee === "this-identity" || facts.isConfirmed || facts.isWelcomed) return;

        expect(facts.isRecent).toBe(true);
        expect(
            ["keyless-account", "unlisted"].includes(facts.addressee) || (facts.isInviter && facts.sharesHistory),
        ).toBe(true);
    };
    await fc.assert(fc.property(anyCase, holds), { numRuns: 20_000 });
});

test("a request names the first message of each recent day", () => {
    const at = (day: number, hour: number) => ({ id: `${day} ${hour}`, at: day * 86_400_000 + hour * 3_600_000 });
    const messages = [at(9, 8), at(1, 0), at(7, 11), at(7, 13), at(7, 14), at(9, 7), at(10, 1), at(11, 0)];

    expect(firstOfRecentDays(messages, at(10, 12).at)).toEqual(["7 13", "9 7", "10 1"]);
});

test("a code fits one identity of one person, however it is typed", async () => {
    const code = await identityCode("@beat:localhost", "key");

    expect(code).toBe("4232332349761975");
    expect(await identityCode("@beat:localhost", "another key")).not.toBe(code);
    expect(await identityCode("@anna:localhost", "key")).not.toBe(code);
    expect(digitsOf(" 1234-5678\u00a0９０１２ 3456\n")).toBe("1234567890123456");
});

test("the longest list of the keyring loses its oldest entries before it is too large", () => {
    const many = Object.fromEntries(Array.from({ length: 5_000 }, (_, n) => [`@person${n}:localhost`, ["key"]]));

    const { few, many: left } = withinLimit({ few: { "@anna:localhost": true }, many });

    expect(JSON.stringify(left).length).toBeLessThan(47_000);
    expect([few["@anna:localhost"], "@person0:localhost" in left, "@person4999:localhost" in left]).toEqual([
        true,
        false,
        true,
    ]);
});

test("a message is called lost when its author cannot help, or after a week", () => {
    const gap = { room: "!r", sender: "@anna", session: "s", event: "$e", first: 0, last: 0, count: 1, since: 0 };
    const state = (helpers: OwnGap["helpers"], now = 1) => gapState({ ...gap, helpers }, "@me", now);
    expect(state(undefined)).toEqual({ state: "waiting" });
    expect(state({ "@anna": null, "@beat": "unknown-key" })).toEqual({ state: "waiting" });
    expect(state({ "@anna": null, "@beat": "needs-consent" })).toEqual({ state: "consent", helper: "@beat" });
    expect(state({ "@anna": "needs-code" }, 8 * 86_400_000)).toEqual({ state: "code", helper: "@anna" });
    expect(state({ "@anna": "unknown-key", "@beat": null })).toEqual({ state: "lost", declined: false });
    expect(state({ "@anna": "declined" })).toEqual({ state: "lost", declined: true });
    expect(state({ "@anna": null }, 8 * 86_400_000)).toEqual({ state: "lost", declined: false });
});

test("the SDK opens a message with an advanced key, and not the one before it", async () => {
    await initAsync();
    const machine = (user: string) => OlmMachine.initialize(new UserId(user), new DeviceId("D"));
    const room = () => new RoomId("!ward:localhost");
    const author = await machine("@anna:localhost");
    const settings = new EncryptionSettings();
    settings.rotationPeriodMessages = 1000n;
    await author.shareRoomKey(room(), [], settings);
    const events: { content: { ciphertext: string } }[] = [];
    for (let index = 0; index <= 258; index++) {
        const content = JSON.parse(await author.encryptRoomEvent(room(), "m.room.message", `{"body":"${index}"}`));
        const envelope = { type: "m.room.encrypted", sender: "@anna:localhost", origin_server_ts: 1 };
        events.push(Object.assign(envelope, { event_id: `$${index}`, content }));
    }
    expect(events.map(({ content }) => messageIndex(content.ciphertext))).toEqual([...events.keys()]);
    const [key] = JSON.parse(await author.exportRoomKeys(() => true));
    const otherId = author.identityKeys.ed25519.toBase64();
    expect([key.session_id, otherId].map((id) => isOfMegolmSession(events[0]!.content.ciphertext, id))).toEqual([
        true,
        false,
    ]);
    // The ratchet changes a higher part at 256.
    for (const index of [1, 255, 256, 258]) {
        const reader = await machine("@beat:localhost");
        const advanced = await advanceSessionKey(key.session_key, index);
        await reader.importExportedRoomKeys(JSON.stringify([{ ...key, session_key: advanced }]), () => {});
        const open = (at: number) =>
            reader.decryptRoomEvent(
                JSON.stringify(events[at]),
                room(),
                new DecryptionSettings(TrustRequirement.Untrusted),
            );
        expect(JSON.parse((await open(index)).event).content.body).toBe(String(index));
        await expect(open(index - 1)).rejects.toBeDefined();
        expect(await advanceSessionKey(String(advanced), index - 1)).toBeNull();
    }
});

test("what is no Megolm message has no index", () => {
    const wrong = [undefined, 7, "", "AwgA", "not base64 at all", "AwkAAAAAAAAAAAAA", "Awj/////////////"];
    expect(wrong.map(messageIndex)).toEqual(wrong.map(() => null));
});

test("the secret of a QR code is in the part of the link that the server does not get", () => {
    const link = { code: "BCDF-GHJK", secret: "a-_".repeat(14).concat("a") };
    const url = pairingUrl("https://chat.example", link);
    expect(parsePairingUrl(url)).toEqual(link);
    expect(parsePairingUrl(url.replace(/#.*/, ""))).toEqual({ code: link.code, secret: null });
    expect(parsePairingUrl(url.slice(0, -1))?.secret).toBeNull();
    expect(["BCDF-GHJK", "https://chat.example/"].map(parsePairingUrl)).toEqual([null, null]);
});
