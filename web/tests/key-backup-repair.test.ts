/** Restoring the key backup on the server. */
import type { CryptoApi } from "matrix-js-sdk/lib/crypto-api/index.js";
import { expect, test } from "vitest";
import { reuploadLostKeys } from "../src/client/sdk/keyBackupRepair.ts";

function device(backedUp: number, active: string | null = "1") {
    const done: string[] = [];
    const crypto = {
        getActiveSessionBackupVersion: async () => active,
        getSessionBackupPrivateKey: async () => new Uint8Array([7]),
        storeSessionBackupPrivateKey: async (_key: Uint8Array, version: string) => void done.push(`key for ${version}`),
        checkKeyBackupAndEnable: async () => void done.push("enable"),
        olmMachine: { roomKeyCounts: async () => ({ backedUp }), disableBackup: async () => void done.push("forget") },
    };
    return { crypto: crypto as unknown as CryptoApi, done };
}

test("keys are uploaded again only if the server has fewer than this device uploaded, and the backup key remains", async () => {
    const lost = device(40);
    expect(await reuploadLostKeys(lost.crypto, async () => ({ version: "1", count: 12 }))).toBe(true);
    expect(lost.done).toEqual(["forget", "key for 1", "enable"]);
    for (const [backedUp, there, active] of [
        [40, { version: "1", count: 40 }, "1"],
        [40, { version: "1", count: 90 }, "1"],
        [40, { version: "2", count: 0 }, "1"],
        [40, { version: "1", count: 0 }, null],
    ] as const) {
        const { crypto, done } = device(backedUp, active);
        expect(await reuploadLostKeys(crypto, async () => there)).toBe(false);
        expect(done).toEqual([]);
    }
});
