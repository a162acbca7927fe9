/**
 * Uploads message keys again that a server has lost, because it was restored from an older backup. The SDK assumes that
 * they are still in the key backup.
 */
import type { CryptoApi } from "matrix-js-sdk/lib/crypto-api/index.js";
import { internalsOf } from "./internals.ts";

export interface BackupVersion {
    version: string;
    count: number;
}

/** Returns true if all keys are being uploaded again. `ask` must request the current backup from the server. */
export async function reuploadLostKeys(crypto: CryptoApi, ask: () => Promise<BackupVersion>): Promise<boolean> {
    const version = await crypto.getActiveSessionBackupVersion();
    if (version === null) return false;
    const { olmMachine } = internalsOf(crypto);
    // Counted before the request: keys that are uploaded in the meantime can only increase the server's count.
    const { backedUp } = await olmMachine.roomKeyCounts();
    const there = await ask();
    if (there.version !== version || there.count >= backedUp) return false;
    const key = await crypto.getSessionBackupPrivateKey();
    // This also forgets which keys were uploaded, and the decryption key.
    await olmMachine.disableBackup();
    if (key) await crypto.storeSessionBackupPrivateKey(key, version);
    await crypto.checkKeyBackupAndEnable();
    return true;
}
