import "fake-indexeddb/auto";
import { EventEmitter } from "node:events";
import type { MatrixClient } from "matrix-js-sdk";
import { expect, onTestFinished, test } from "vitest";
import { cleanPushKeys, keepPushKeys } from "../../src/client/notifications/pushKeys.ts";
import { openVault } from "../../src/client/session/session.ts";
import { KnownChanges } from "../../src/model/knownChanges.ts";
import { PUSH_KEYS_ENTRY, type PushKey } from "../../src/model/push.ts";
import { ROOM } from "./events.ts";

/** Each sender has one key, which has the sender's name. */
const decrypted = (sender: string, at: number) => ({
    getId: () => `$${at}`,
    getRoomId: () => ROOM,
    getSender: () => sender,
    getTs: () => at,
    getWireContent: () => ({ session_id: sender }),
    getClearContent: () => ({}),
    isDecryptionFailure: () => false,
});

test("a key for pushes goes with its message, unless a living one uses it", async () => {
    const senders = ["erased", "expired", "living"];
    const events = [decrypted("expired", 1), decrypted("living", 2), decrypted("erased", 5)];
    const room = { getLiveTimeline: () => ({ getEvents: () => events }), getMyMembership: () => "join" };
    const exportRoomKeys = async () => JSON.stringify(senders.map((id) => ({ room_id: ROOM, session_id: id })));
    const client = Object.assign(new EventEmitter(), {
        getUserId: () => "me",
        getRoom: () => room,
        getRooms: () => [room],
        getCrypto: () => ({ olmMachine: { exportRoomKeys } }),
    }) as unknown as MatrixClient;
    const stored = async () =>
        (await (await openVault()).get<PushKey[]>(PUSH_KEYS_ENTRY))?.map(({ sessionId }) => sessionId).sort();

    onTestFinished(keepPushKeys(client));
    await expect.poll(stored).toEqual(senders);

    events.push(decrypted("living", 6));
    const changes = new KnownChanges();
    changes.of(ROOM).add({ kind: "expired", roomId: ROOM, before: 3 });
    changes.of(ROOM).add({ kind: "deleted", roomId: ROOM, eventId: "$5", deletion: null });
    await cleanPushKeys(client, changes, []);

    await expect.poll(stored).toEqual(["living"]);
});
