/**
 * The SDK deletes all key backups before it creates one. The client creates one by itself if it knows none, but another
 * device or a move between sites may just have added one, whose keys would be lost.
 */
import type { CryptoApi } from "matrix-js-sdk/lib/crypto-api/index.js";
import { internalsOf } from "./internals.ts";

/** Stops the SDK from deleting all key backups. Returns a function that deletes them on purpose. */
export function protectKeyBackups(crypto: CryptoApi): () => Promise<void> {
    const { backupManager } = internalsOf(crypto);
    const deleteAll = backupManager.deleteAllKeyBackupVersions.bind(backupManager);
    backupManager.deleteAllKeyBackupVersions = () => Promise.resolve();
    // A new backup would fail without the recovery key at hand. The keyring updates secret storage afterwards.
    internalsOf(crypto).secretStorageHasAESKey = () => Promise.resolve(false);
    return deleteAll;
}
