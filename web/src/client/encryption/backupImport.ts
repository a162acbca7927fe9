/** Reads a whole key backup, also one that is not the current one. */
import { BackupDecryptionKey } from "@matrix-org/matrix-sdk-crypto-wasm";
import type { IMegolmSessionData, MatrixClient } from "matrix-js-sdk";
import type { CryptoBackend } from "matrix-js-sdk/lib/common-crypto/CryptoBackend.js";
import type { KeyBackupInfo, KeyBackupSession } from "matrix-js-sdk/lib/crypto-api/index.js";
import { logFailure } from "../../model/failureLog.ts";
import { toBase64, type Bytes } from "../bytes.ts";
import { request } from "../request.ts";
import { isStoreFailure } from "../sdk/keyPersistence.ts";

const KEYS_AT_ONCE = 200;
const PARSER_FAILED = /at line \d+ column \d+$/;

export interface BackupKeys {
    rooms: Record<string, { sessions: Record<string, KeyBackupSession> }>;
}

export interface BackupImport {
    imported: number;
    /** Any session of the account can add an entry that is no key. */
    damaged: number;
}

export function fetchBackup(client: MatrixClient, version: string): Promise<BackupKeys> {
    return request<BackupKeys>(client, "GET", "/room_keys/keys", undefined, { version });
}

/** The keys become part of the current backup, too. */
export async function importBackup(
    client: MatrixClient,
    { rooms }: BackupKeys,
    privateKey: Bytes,
    info = infoOf(privateKey),
): Promise<BackupImport> {
    const crypto = client.getCrypto() as CryptoBackend;
    const decryptor = await crypto.getBackupDecryptor(info, privateKey);

    const result = { imported: 0, damaged: 0 };
    try {
        for (const [room_id, { sessions }] of Object.entries(rooms)) {
            for (const remaining = Object.entries(sessions); remaining.length > 0;) {
                const entries = remaining.splice(0, KEYS_AT_ONCE);
                const keys = await decryptor.decryptSessions(Object.fromEntries(entries));
                const count = await importKeys(
                    client,
                    keys.map((key) => ({ ...key, room_id })),
                );
                result.imported += count;
                result.damaged += entries.length - count;
            }
        }
    } finally {
        decryptor.free();
    }
    return result;
}

/** Returns how many were well-formed. The SDK refuses all keys of a call because of a single one. */
export async function importKeys(client: MatrixClient, keys: IMegolmSessionData[]): Promise<number> {
    try {
        await client.getCrypto()!.importRoomKeys(keys);
        return keys.length;
    } catch (error) {
        // The parser's messages can quote an entry.
        if (!PARSER_FAILED.test(String(error)) && isStoreFailure(error)) throw error;
        if (keys.length > 1) {
            const half = Math.ceil(keys.length / 2);
            return (await importKeys(client, keys.slice(0, half))) + (await importKeys(client, keys.slice(half)));
        }

        logFailure("a key is damaged", error);
        return 0;
    }
}

/** The server no longer describes a deleted backup. */
function infoOf(privateKey: Bytes): KeyBackupInfo {
    const { algorithm, publicKeyBase64 } = BackupDecryptionKey.fromBase64(toBase64(privateKey)).megolmV1PublicKey;
    return { algorithm, auth_data: { public_key: publicKeyBase64 } } as KeyBackupInfo;
}
