import decodeQR from "qr/decode.js";
import encodeQR from "qr";
import { describe, expect, it } from "vitest";
import { challengeOf, CancelledError, Reauthentication } from "../src/client/session/reauthentication.ts";
import { keyStatus, type KeyState } from "../src/model/keyStatus.ts";
import { usernameOf, parseInviteLink, parsePastedInvite } from "../src/model/inviteLink.ts";
import { bytesToText, textToBytes } from "../src/model/qr.ts";
import { SAS_EMOJI, sasNumber } from "../src/model/sasEmoji.ts";
import { verificationEnd } from "../src/model/verification.ts";

describe("emoji", () => {
    it("are 64, and found with and without their variation selector", () => {
        expect(new Set(SAS_EMOJI).size).toBe(64);
        SAS_EMOJI.forEach((symbol, number) => {
            expect(sasNumber(symbol)).toBe(number);
            expect(sasNumber(symbol.replace(/\ufe0f/g, ""))).toBe(number);
            expect(sasNumber(`${symbol}\ufe0f`)).toBe(number);
        });
        expect(sasNumber("🦊")).toBe(-1);
    });
});

describe("QR codes", () => {
    it("preserve every byte", () => {
        const bytes = Uint8Array.from({ length: 160 }, (_, index) => (index * 37 + 11) % 256);
        bytes.set(new TextEncoder().encode("MATRIX"));
        const bits = encodeQR(bytesToText(bytes), "raw", {
            ecc: "low",
            encoding: "byte",
            border: 4,
            textEncoder: textToBytes,
        });
        const scale = 6;
        const side = bits.length * scale;
        const data = new Uint8Array(side * side * 4).fill(255);
        for (let y = 0; y < side; y++) {
            for (let x = 0; x < side; x++) {
                if (bits[Math.floor(y / scale)]![Math.floor(x / scale)])
                    data.fill(0, (y * side + x) * 4, (y * side + x) * 4 + 3);
            }
        }
        const read = decodeQR({ width: side, height: side, data }, { textDecoder: bytesToText, timeLimit: 2000 });
        expect(textToBytes(read)).toEqual(bytes);
    });
});

describe("links", () => {
    it("contain invitations and tokens after the #", () => {
        expect(parseInviteLink("#/invitation/aB3_x-9")).toEqual({ kind: "invitation", code: "aB3_x-9" });
        expect(parseInviteLink("#/password/aB3_x-9")).toEqual({ kind: "password", code: "aB3_x-9" });
        expect(parseInviteLink("#/join/ward4b")).toEqual({ kind: "join", token: "ward4b" });
        expect(parseInviteLink("#token=ward4b")).toEqual({ kind: "join", token: "ward4b" });
        for (const bad of [
            "",
            "#",
            "#/join/",
            "#/join/a b",
            "#/join/%",
            "#/join/<b>",
            `#/join/${"a".repeat(300)}`,
            "#/elsewhere/x",
        ]) {
            expect(parseInviteLink(bad)).toBeNull();
        }
    });
    it("can be pasted completely, or only the code", () => {
        expect(parsePastedInvite(" https://talk.example/#/invitation/abc ")).toEqual({
            kind: "invitation",
            code: "abc",
        });
        expect(parsePastedInvite("ward4b")).toEqual({ kind: "join", token: "ward4b" });
        expect(parsePastedInvite("two words")).toBeNull();
    });
    it("lead to valid usernames", () => {
        expect(usernameOf(" Anna.Meier ")).toBe("anna.meier");
        expect(usernameOf("anna meier")).toBeNull();
        expect(usernameOf("änna")).toBeNull();
    });
});

describe("a cancelled verification", () => {
    it("says why", () => {
        expect(verificationEnd("m.user")).toBe("declined");
        expect(verificationEnd("m.mismatched_sas")).toBe("differ");
        expect(verificationEnd("com.example.other")).toBe("broken");
        expect(verificationEnd(null)).toBe("broken");
    });
});

describe("the status of the keys", () => {
    const known: KeyState = {
        state: "ready",
        recovery: true,
        otherDevices: 0,
        backup: true,
        canDecryptBackup: true,
        recoveryKeyOpensBackup: true,
    };
    it("does not promise more than is true", () => {
        expect(keyStatus(known)).toBe("ready");
        expect(keyStatus({ ...known, state: "unverified" })).toBe("unverified");
        expect(keyStatus({ ...known, state: "no-recovery", recovery: false, recoveryKeyOpensBackup: false })).toBe(
            "no-recovery",
        );
        // The recovery key verifies devices, but does not decrypt messages.
        expect(keyStatus({ ...known, recoveryKeyOpensBackup: false })).toBe("recovery-confirms");
        expect(keyStatus({ ...known, backup: false, canDecryptBackup: false, recoveryKeyOpensBackup: false })).toBe(
            "recovery-confirms",
        );
    });
    it("offers the recovery key or another device if this one cannot decrypt the backup", () => {
        expect(keyStatus({ ...known, canDecryptBackup: false })).toBe("closed");
        expect(keyStatus({ ...known, canDecryptBackup: false, recoveryKeyOpensBackup: false, otherDevices: 1 })).toBe(
            "closed",
        );
        expect(keyStatus({ ...known, canDecryptBackup: false, recoveryKeyOpensBackup: false })).toBe("closed-for-good");
    });
});

describe("reauthentication", () => {
    const method = async () => ({ salt: null, reason: null, lengthMin: 8 });
    const refusal = { httpStatus: 401, data: { session: "s1", flows: [{ stages: ["m.login.password"] }] } };

    it("only asks when the server requires it, and again after a wrong password", async () => {
        const proof = new Reauthentication("@anna:localhost", undefined, method);
        const tried: unknown[] = [];
        const answers = ["wrong", "right"];
        const seen: boolean[] = [];
        proof.subscribe(() => {
            const question = proof.getSnapshot();
            if (!question) return;
            seen.push(question.wasWrong);
            question.answer(answers.shift()!);
        });
        const result = await proof.run(async (auth) => {
            tried.push(auth);
            if (auth?.password === "right") return "done";
            throw refusal;
        });
        expect(result).toBe("done");
        expect(seen).toEqual([false, true]);
        expect(tried).toHaveLength(3);
        expect(tried[2]).toMatchObject({ session: "s1", identifier: { user: "@anna:localhost" } });
    });
    it("can be cancelled", async () => {
        const proof = new Reauthentication("@anna:localhost", undefined, method);
        proof.subscribe(() => proof.getSnapshot()?.cancel());
        await expect(proof.run(() => Promise.reject(refusal))).rejects.toBeInstanceOf(CancelledError);
    });
    it("ignores other errors", () => {
        expect(challengeOf({ httpStatus: 403, data: {} })).toBeNull();
        expect(challengeOf({ httpStatus: 401, data: { flows: [{ stages: ["m.login.recaptcha"] }] } })).toBeNull();
    });
});
