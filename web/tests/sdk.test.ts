// What `client/sdk` expects of the private parts of the real SDK.
import "fake-indexeddb/auto";
import { EncryptionSettings, RoomId } from "@matrix-org/matrix-sdk-crypto-wasm";
import { createClient, MatrixEvent } from "matrix-js-sdk";
import { IndexedDBStoreWorker } from "matrix-js-sdk/lib/indexeddb-worker.js";
import { SyncApi } from "matrix-js-sdk/lib/sync.js";
import { expect, onTestFinished, test, vi } from "vitest";
import { importKeys } from "../src/client/encryption/backupImport.ts";
import { originInStore } from "../src/client/sdk/keyOrigin.ts";
import { backupSearched, privateMasterKey } from "../src/client/sdk/crypto.ts";
import { deferredEncryptionOf } from "../src/client/sdk/deferredRoomEncryption.ts";
import { uploadDeviceKeys } from "../src/client/sdk/deviceKeyUpload.ts";
import { Identities } from "../src/client/sdk/identities.ts";
import { guardIdentityReset } from "../src/client/sdk/identityReset.ts";
import * as internals from "../src/client/sdk/internals.ts";
import { protectKeyBackups } from "../src/client/sdk/keyBackupProtection.ts";
import { stopSyncOnKeyStoreFailure } from "../src/client/sdk/keyPersistence.ts";
import { filterSyncsForCrowds } from "../src/client/sdk/largeRooms.ts";
import { refillKeysInBatches } from "../src/client/sdk/oneTimeKeys.ts";
import { watchOwnDevices } from "../src/client/sdk/ownDevices.ts";
import { createIdentity, resetEncryptionWith, uploadPendingIdentity } from "../src/client/sdk/pendingIdentityUpload.ts";
import { processSyncInChunks } from "../src/client/sdk/syncChunks.ts";
import { StoredValue } from "../src/client/storedValue.ts";
import { KeySharing } from "../src/client/sdk/keySharing.ts";
import { shareKeysInParts } from "../src/client/sdk/keyInParts.ts";

const ME = "@anna:test";
const ENCRYPTION = {
    type: "m.room.encryption",
    state_key: "",
    event_id: "$e",
    content: { algorithm: "m.megolm.v1.aes-sha2" },
};
const joined = (count: number) => ({
    rooms: {
        join: Object.fromEntries(
            Array.from({ length: count }, (_, n) => [
                `!${n}:test`,
                { state: { events: [ENCRYPTION] }, timeline: { events: [] } },
            ]),
        ),
    },
});

async function start() {
    internals.logErrorsOnly();
    const requests: string[] = [];
    const fetchFn: typeof fetch = async (url, options) => {
        requests.push(`${options?.method} ${new URL(String(url)).pathname.split("/v3")[1]}`);
        await new Promise((resolve) => setTimeout(resolve, 1));
        const isGone = options?.method === "GET" && requests.includes("DELETE /room_keys/version/1");
        if (isGone || String(url).includes("account_data"))
            return Response.json({ errcode: "M_NOT_FOUND" }, { status: 404 });
        const isQuery = String(url).endsWith("/keys/query");
        const asked = isQuery ? Object.keys(JSON.parse(String(options?.body)).device_keys) : [];
        return Response.json({
            version: "1",
            device_keys: Object.fromEntries(asked.map((userId) => [userId, {}])),
            algorithm: "unknown",
            auth_data: {},
            room_id: "!0:test",
            chunk: [],
            one_time_key_counts: { signed_curve25519: 50 },
        });
    };
    const client = createClient({ baseUrl: "http://localhost", userId: ME, deviceId: "A", accessToken: "t", fetchFn });
    await client.initRustCrypto({ useIndexedDB: false });
    const crypto = internals.cryptoOf(client);
    const sync = Object.assign(new SyncApi(client, {}, { cryptoCallbacks: crypto, logger: console } as never), {
        running: true,
    });
    onTestFinished(() => void Object.assign(sync, { running: false }));
    const receive = (response: object) => internals.syncPrototype.processSyncResponse.call(sync as never, {}, response);
    return { client, crypto, requests, receive };
}

test("a device uploads its keys and its pending identity, and signs", async () => {
    const { client, crypto, requests } = await start();
    await uploadDeviceKeys(client);
    expect(requests).toContain("POST /keys/upload");
    await crypto.olmMachine.bootstrapCrossSigning(true);
    expect(await uploadPendingIdentity(crypto, async (send) => void (await send(null)))).toBe(true);
    expect(requests).toContain("POST /keys/device_signing/upload");
    expect(await privateMasterKey(client)).toHaveLength(43);
    const object = {};
    await crypto.signObject(object);
    expect(object).toHaveProperty(["signatures", ME, "ed25519:A"]);
    await backupSearched(client);
    expect(crypto.perSessionBackupDownloader.downloadLoopRunning).toBe(false);
    expect(crypto.shareRoomHistoryWithUser).toHaveLength(2);
});

test("one-time keys are replaced once more than half of them are used", async () => {
    const { client, requests, receive } = await start();
    await uploadDeviceKeys(client);
    refillKeysInBatches(client);
    const uploadsAt = async (left: number) => {
        requests.length = 0;
        await receive({ device_one_time_keys_count: { signed_curve25519: left } });
        await uploadDeviceKeys(client);
        return requests.filter((request) => request === "POST /keys/upload").length;
    };

    expect([await uploadsAt(49), await uploadsAt(25), await uploadsAt(24), await uploadsAt(0)]).toEqual([0, 0, 1, 1]);
});

test("no sync asks for the presence of a crowd, and only a waiting one for many events", async () => {
    const { client } = await start();
    filterSyncsForCrowds();
    const filterIn = (syncState: string | null) => {
        const sync = Object.assign(new SyncApi(client, {}, { logger: console } as never), { syncState });
        const options = { filter: JSON.stringify({ room: { timeline: { limit: 20 } } }) };
        return JSON.parse(internals.syncPrototype.getSyncParams.call(sync as never, options, null).filter ?? "");
    };
    const filter = (limit: number) => ({
        room: { timeline: { limit, "io.alphorn.changes": true } },
        "io.alphorn.presence_members_max": 500,
    });

    expect([null, "CATCHUP", "SYNCING"].map(filterIn)).toEqual([20, 20, 200].map(filter));
});

test("a reset has its new keys before their upload, and deletes nothing if that fails", async () => {
    const { client, crypto, requests } = await start();
    await uploadDeviceKeys(client);
    const lose = () => Promise.reject(new Error("no response"));

    await expect(resetEncryptionWith(crypto, () => createIdentity(crypto, lose))).rejects.toThrow("no response");

    expect(await privateMasterKey(client)).toHaveLength(43);
    expect(requests.join()).not.toContain("DELETE");
    expect(Object.hasOwn(crypto.crossSigningIdentity, "resetCrossSigning")).toBe(false);
});

test("a new key backup deletes no other", async () => {
    const { client, crypto, requests } = await start();
    await uploadDeviceKeys(client);
    const deleteAll = protectKeyBackups(crypto);
    await crypto.resetKeyBackup();
    expect(requests).toContain("POST /room_keys/version");
    expect(requests.join()).not.toContain("DELETE");
    await deleteAll();
    expect(requests).toContain("DELETE /room_keys/version/1");
});

test("syncing stops when keys cannot be stored", async () => {
    const { client, crypto, receive } = await start();
    vi.spyOn(crypto.olmMachine, "receiveSyncChanges").mockRejectedValue(new Error("QuotaExceededError"));
    const [onFull, onDone] = [vi.fn(), vi.fn()];
    stopSyncOnKeyStoreFailure(client, () => false, onFull);
    void receive({ to_device: { events: [{ type: "m.dummy", sender: ME, content: {} }] } }).finally(onDone);
    await expect.poll(() => onFull.mock.calls.length).toBe(1);
    expect(onDone).not.toHaveBeenCalled();
});

test("a large sync response reaches all rooms, and reports changed devices once", async () => {
    const { client, receive } = await start();
    const onChange = vi.fn();
    processSyncInChunks();
    watchOwnDevices(client, onChange);
    await receive({ ...joined(60), device_lists: { changed: [ME] } });
    expect(client.getRooms()).toHaveLength(60);
    expect(onChange).toHaveBeenCalledOnce();
});

test("a room whose set-up was deferred encrypts", async () => {
    const { client, crypto } = await start();
    await internals.applySyncResponse(client, joined(1));
    const [room, event] = [
        client.getRooms()[0]!,
        new MatrixEvent({ type: "m.room.message", room_id: "!0:test", content: {} }),
    ];
    await expect(crypto.encryptEvent(event, room)).rejects.toThrow();
    deferredEncryptionOf(crypto).add(room, new MatrixEvent(ENCRYPTION));
    await crypto.encryptEvent(event, room);
    expect(event.getWireType()).toBe("m.room.encrypted");
});

test("keys are not queried while a reset waits for the server, and those of the old identity are refused", async () => {
    const { client, crypto, requests } = await start();
    const reset = guardIdentityReset(crypto);
    await uploadDeviceKeys(client);
    await crypto.olmMachine.bootstrapCrossSigning(true);
    const old = await crypto.exportSecretsBundle!();
    protectKeyBackups(crypto);
    vi.spyOn(client, "setAccountData").mockResolvedValue({});
    vi.spyOn(client.secretStorage, "setDefaultKeyId").mockResolvedValue();
    let query: Promise<boolean> | undefined;
    await reset(
        (prove) => crypto.resetEncryption(prove),
        async (upload) => {
            requests.length = 0;
            query = crypto.userHasCrossSigningKeys(ME, true);
            await client.whoami();
            await upload(null);
            expect(requests).not.toContain("POST /keys/query");
        },
    );
    await query;
    expect(requests).toContain("POST /keys/query");
    await expect(new Identities(client).importSecrets(old)).rejects.toMatchObject({ kind: "wrong-key" });
});

test("uploads and invites pass the client's own code", async () => {
    const { client, crypto, requests } = await start();
    const shareHistory = vi.spyOn(crypto, "shareRoomHistoryWithUser").mockResolvedValue();
    const onInvite = vi.fn();
    internals.replaceUploads(client, async (file) => `mxc://test/${file.size}`);
    internals.watchInvites(client, { onInvite, maySendHistory: async (roomId) => roomId === "!open:test" });
    expect(await client.uploadContent("abc")).toEqual({ content_uri: "mxc://test/3" });

    for (const roomId of ["!open:test", "!strict:test"]) await client.invite(roomId, "@beat:test");
    expect(requests.filter((request) => request.endsWith("/invite"))).toHaveLength(2);
    expect(onInvite).toHaveBeenCalledTimes(2);
    await client.createRoom({ invite: ["@beat:test"] });
    expect(onInvite).toHaveBeenLastCalledWith("!0:test", ["@beat:test"], true);
    expect(shareHistory.mock.calls).toEqual([["!open:test", "@beat:test"]]);
});

test("the store says which device has sent a key, unless the key was imported", async () => {
    const [author, reader] = [await start(), await start()];
    await author.crypto.olmMachine.shareRoomKey(new RoomId("!0:test"), [], new EncryptionSettings());
    const [key] = await author.crypto.exportRoomKeys();
    await reader.crypto.importRoomKeys([key!]);

    expect(await originInStore(author.client, "!0:test", key!.session_id)).toEqual({ device: key!.sender_key });
    expect(await originInStore(reader.client, "!0:test", key!.session_id)).toBeNull();
    expect(await originInStore(reader.client, "!0:test", "unknown")).toBeNull();
});

test("malformed keys do not keep the others from being imported", async () => {
    const [author, reader] = [await start(), await start()];
    for (const room of ["!0:test", "!1:test"])
        await author.crypto.olmMachine.shareRoomKey(new RoomId(room), [], new EncryptionSettings());
    const [one, other] = await author.crypto.exportRoomKeys();
    const malformed = [
        { ...one!, sender_claimed_keys: "transaction" as never },
        { ...one!, room_id: "quota" },
        {} as never,
    ];

    expect(await importKeys(reader.client, [malformed[0]!, one!, ...malformed.slice(1), other!])).toBe(2);
    expect(await reader.crypto.exportRoomKeys()).toHaveLength(2);
});

test("the store's worker has a limit of messages for each room", () => {
    const worker = new IndexedDBStoreWorker(() => {});
    worker.onMessage({ data: { command: "setupWorker", args: ["test"] } } as MessageEvent);
    expect(worker).toHaveProperty("backend.syncAccumulator.opts.maxTimelineEntries", 50);
});

/** A large encrypted room, whose members have arrived by sync. */
async function largeRoom() {
    const { client, crypto, receive } = await start();
    const sharing = new KeySharing(client, new StoredValue(null, "key times"));
    sharing.start();

    const events = Array.from({ length: 250 }, (_, n) => ({
        type: "m.room.member",
        event_id: `$${n}`,
        sender: `@${n}:test`,
        state_key: `@${n}:test`,
        content: { membership: "join" },
    }));
    const change = (part: object) => receive({ rooms: { join: { "!0:test": { timeline: { events: [] }, ...part } } } });
    await change({ state: { events: [ENCRYPTION] }, summary: { "m.joined_member_count": events.length } });
    await change({ timeline: { events } });

    const message = new MatrixEvent({ type: "m.room.message", room_id: "!0:test", content: {} });
    return { client, crypto, sharing, encrypt: () => crypto.encryptEvent(message, client.getRooms()[0]!) };
}

test("the devices of a large room are followed only from the first message on, which reports progress", async () => {
    const { crypto, sharing, encrypt } = await largeRoom();
    expect((await crypto.olmMachine.trackedUsers()).size).toBeLessThan(2);

    const progress: unknown[] = [];
    sharing.subscribe(() => progress.push(sharing.getSnapshot()["!0:test"]));
    await encrypt();

    expect((await crypto.olmMachine.trackedUsers()).size).toBeGreaterThanOrEqual(250);
    expect(progress.length).toBeGreaterThan(3);
    expect(progress.at(-1)).toBeUndefined();
});

test("a message waits if the server has not named the devices of its readers", async () => {
    const { client, encrypt } = await largeRoom();
    await client.getRooms()[0]!.loadMembersIfNeeded();

    const requests = vi.spyOn(client.http, "authedRequest").mockRejectedValue(new DOMException("late", "AbortError"));
    await expect(encrypt()).rejects.toMatchObject({ kind: "offline" });

    requests.mockRestore();
    await encrypt();
});

test("a key is shared in growing parts once, and the last one has everybody", async () => {
    const { crypto, encrypt } = await largeRoom();
    const share = vi.spyOn(crypto.olmMachine, "shareRoomKey");
    shareKeysInParts(crypto)("!0:test", () => {});

    await encrypt();
    await encrypt();

    expect(share.mock.calls.map(([, users]) => users.length)).toEqual([50, 100, 150, 200, 250]);
});

test("a telephone gets neither the key of a message nor the history, and the archive gets both", async () => {
    const { client, crypto, receive } = await start();
    const [phone, ...readers] = ["@_guest_phone_1a:test", "@_guest_2b:test", "@_archive:test", ME] as const;

    const recipients: string[] = [];
    const share = crypto.olmMachine.shareRoomKey.bind(crypto.olmMachine);
    crypto.olmMachine.shareRoomKey = (room, users, settings) => {
        recipients.push(...users.map(String));
        return share(room, users, settings);
    };
    const shareHistory = vi.spyOn(crypto, "shareRoomHistoryWithUser").mockResolvedValue();
    new KeySharing(client, new StoredValue(null, "key times")).start();

    const events = [phone, ...readers].map((id) => ({
        type: "m.room.member",
        event_id: `$${id}`,
        sender: id,
        state_key: id,
        content: { membership: "join" },
    }));
    await receive({ rooms: { join: { "!0:test": { state: { events: [ENCRYPTION] }, timeline: { events } } } } });

    const message = new MatrixEvent({ type: "m.room.message", room_id: "!0:test", content: {} });
    await crypto.encryptEvent(message, client.getRooms()[0]!);
    for (const id of [phone, ...readers]) await crypto.shareRoomHistoryWithUser("!0:test", id);

    expect(message.getWireType()).toBe("m.room.encrypted");
    expect(recipients).toEqual(readers);
    expect(shareHistory.mock.calls.map(([, id]) => id)).toEqual(readers);
});
