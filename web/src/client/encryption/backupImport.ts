/** Reads a key backup other than the current one. */
import { BackupDecryptionKey } from "@matrix-org/matrix-sdk-crypto-wasm";
import type { MatrixClient } from "matrix-js-sdk";
import type { CryptoBackend } from "matrix-js-sdk/lib/common-crypto/CryptoBackend.js";
import type { KeyBackupInfo, KeyBackupSession } from "matrix-js-sdk/lib/crypto-api/index.js";
import { toBase64, type Bytes } from "../bytes.ts";
import { request } from "../request.ts";

const KEYS_AT_ONCE = 200;

interface BackupKeys {
    rooms: Record<string, { sessions: Record<string, KeyBackupSession> }>;
}

/** Returns the number of imported keys. They become part of the current backup, too. */
export async function importBackup(
    client: MatrixClient,
    version: string,
    privateKey: Bytes,
    info = infoOf(privateKey),
): Promise<number> {
    const crypto = client.getCrypto() as CryptoBackend;
    const { rooms } = await request<BackupKeys>(client, "GET", "/room_keys/keys", undefined, { version });
    const decryptor = await crypto.getBackupDecryptor(info, privateKey);

    let count = 0;
    try {
        for (const [room_id, { sessions }] of Object.entries(rooms)) {
            for (const remaining = Object.entries(sessions); remaining.length > 0; ) {
                const keys = await decryptor.decryptSessions(Object.fromEntries(remaining.splice(0, KEYS_AT_ONCE)));
                await crypto.importRoomKeys(keys.map((key) => ({ ...key, room_id })));
                count += keys.length;
            }
        }
    } finally {
        decryptor.free();
    }
    return count;
}

/** The server no longer describes a deleted backup. */
function infoOf(privateKey: Bytes): KeyBackupInfo {
    const { algorithm, publicKeyBase64 } = BackupDecryptionKey.fromBase64(toBase64(privateKey)).megolmV1PublicKey;
    return { algorithm, auth_data: { public_key: publicKeyBase64 } } as KeyBackupInfo;
}
