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
import { expect, test } from "vitest";
import { decide, gapState, type Case, type OwnGap } from "../src/model/keyRepair.ts";
import { advanceSessionKey, messageIndex } from "../src/model/megolm.ts";
import { pairingUrl, parsePairingUrl } from "../src/model/pairing.ts";

const ordinary: Case = {
    message: "recipient",
    predecessor: "recipient",
    isInviter: false,
    isAuthor: false,
    hasFirstIdentity: true,
    consent: undefined,
};

test.each<[string, Partial<Case>, string]>([
    ["a recipient with the first identity", {}, "pass"],
    [
        "somebody who was no recipient, whatever was agreed",
        { message: "none", consent: true, isInviter: true },
        "decline",
    ],
    ["a message that the member cannot see", { message: undefined, consent: true }, "decline"],
    ["shared history, from somebody else than the inviter", { message: "shared_history", consent: true }, "welcome"],
    ["shared history, after a welcome", { message: "shared_history", isWelcomed: true }, "pass"],
    [
        "a welcome does not cover a reset identity",
        { message: "shared_history", isWelcomed: true, hasFirstIdentity: false },
        "ask",
    ],
    [
        "a welcome does not open a room without shared history",
        { message: "none", isWelcomed: true, consent: true },
        "decline",
    ],
    ["a first identity in a room with a class", { hasClass: true, isWelcomed: true, isInviter: true }, "welcome"],
    ["a confirmed identity in a room with a class", { hasClass: true, consent: true }, "pass"],
    ["shared history, from the inviter", { message: "shared_history", predecessor: "none", isInviter: true }, "pass"],
    ["a new identity", { hasFirstIdentity: false }, "ask"],
    ["a new identity of an invitee", { hasFirstIdentity: false, isInviter: true }, "ask"],
    ["a confirmed new identity", { hasFirstIdentity: false, consent: true }, "pass"],
    ["a refused identity", { consent: false }, "decline"],
    ["what may be a copy of an older message", { predecessor: "shared_history" }, "decline"],
    ["an own message that does not prove its age", { predecessor: undefined, isAuthor: true }, "ask"],
])("a request for a key: %s", (_, facts, verdict) => {
    expect(decide({ ...ordinary, ...facts })).toBe(verdict);
});

test("a message is called lost when its author cannot help, or after a week", () => {
    const gap = { room: "!r", sender: "@anna", session: "s", event: "$e", first: 0, last: 0, count: 1, since: 0 };
    const state = (helpers: OwnGap["helpers"], now = 1) => gapState({ ...gap, helpers }, "@me", now);
    expect(state(undefined)).toEqual({ state: "waiting" });
    expect(state({ "@anna": null, "@beat": "unknown-key" })).toEqual({ state: "waiting" });
    expect(state({ "@anna": null, "@beat": "needs-consent" })).toEqual({ state: "consent", helper: "@beat" });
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
