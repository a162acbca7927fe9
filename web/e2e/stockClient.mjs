// matrix-js-sdk as it is published, in the process of a test: another app on the same account.
import { createClient, MatrixEvent } from "matrix-js-sdk";
import { decodeRecoveryKey } from "matrix-js-sdk/lib/crypto-api/index.js";
import { proofFor } from "./secrets.mjs";
import { until } from "./until.mjs";

const ignore = () => undefined;
const logger = { trace: ignore, debug: ignore, info: ignore, warn: ignore, error: ignore, getChild: () => logger };

/** Signs in, and opens secret storage and the key backup with a recovery key. */
export async function startStockClient(server, { name, password }, recoveryKey) {
    const session = await createClient({ baseUrl: server.api }).loginRequest({
        type: "m.login.password",
        identifier: { type: "m.id.user", user: name },
        password: await proofFor(server.api, password, name),
    });
    const client = createClient({
        baseUrl: server.api,
        logger,
        userId: session.user_id,
        deviceId: session.device_id,
        accessToken: session.access_token,
        cryptoCallbacks: { getSecretStorageKey: ({ keys }) => [Object.keys(keys)[0], decodeRecoveryKey(recoveryKey)] },
    });
    await client.initRustCrypto({ useIndexedDB: false });
    await client.startClient();
    await until("the stock client has synced", () => client.isInitialSyncComplete());

    const crypto = client.getCrypto();
    await crypto.userHasCrossSigningKeys(session.user_id, true);
    await until("it has published its keys", async () => {
        const { device_keys: devices } = await client.downloadKeysForUsers([session.user_id]);
        return devices[session.user_id][session.device_id];
    });
    await crypto.bootstrapCrossSigning({});
    await crypto.loadSessionBackupPrivateKeyFromSecretStorage();
    await crypto.restoreKeyBackup();
    await crypto.userHasCrossSigningKeys(session.user_id, true);

    return {
        async read(roomId, eventId) {
            const event = new MatrixEvent(await client.fetchRoomEvent(roomId, eventId));
            await client.decryptEventIfNeeded(event);
            return event.getContent().body;
        },
        write: (roomId, text) => client.sendTextMessage(roomId, text),
        signOut: () => client.logout(true),
    };
}
