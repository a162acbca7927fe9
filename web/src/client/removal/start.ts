/** Connects `Removal` to the source of changes, and to the places of a signed-in client. */
import { type MatrixClient, MatrixEvent, RoomEvent } from "matrix-js-sdk";
import type { Continuity } from "../../continuity/continuity.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import { remainsOf, RoomChanges } from "../../model/remains.ts";
import { personalStorageOf } from "../deviceStorage.ts";
import type { MessageSource } from "../history/messageSource.ts";
import type { Media } from "../media/media.ts";
import type { MessageFiles } from "../media/messageFiles.ts";
import { baseUrl } from "../network.ts";
import { cleanPushKeys } from "../notifications/pushKeys.ts";
import { SyncStore } from "../sdk/syncStore.ts";
import type { Session } from "../session/session.ts";
import { StoredValue } from "../storedValue.ts";
import { Removal } from "./removal.ts";
import { RetriedWork } from "./retriedWork.ts";

interface Client {
    sdk: MatrixClient;
    session: Session;
    continuity: Continuity;
    messageSource: MessageSource;
    media: Media;
    files: MessageFiles;
    stopped: AbortSignal;
}

/** Call this when the stores are open, before the first sync. */
export async function startRemoval(client: Client): Promise<Removal> {
    const { sdk, session } = client;
    const stored = client.continuity.session.getSnapshot();

    const removal = new Removal(
        {
            stores: stored?.messageStores ?? null,
            syncStore: sdk.store instanceof SyncStore ? sdk.store : null,
            inMemory: [client.files, client.media],
            cleanPushKeys: (changes, dropped) => cleanPushKeys(sdk, changes, dropped),
            failures: new StoredValue(personalStorageOf(session), "failed removals"),
        },
        client.stopped,
    );
    await removal.start();

    client.messageSource.onChange(removal.add);
    client.messageSource.onChange((change) => forgetName(sdk, change));
    // Nothing is reported of a room after it has been left.
    sdk.on(RoomEvent.MyMembership, ({ roomId }, membership) => {
        if (membership === "leave" || membership === "ban") removal.add({ kind: "missed", roomId });
    });

    new RetriedWork("removal from the HTTP cache", client.stopped, () => clearHttpCacheOnce(session)).request();

    return removal;
}

/** An erased person deletes their own memberships. The SDK would go on showing the name that the last one has replaced. */
function forgetName(sdk: MatrixClient, change: MessageChange): void {
    const room = sdk.getRoom(change.roomId);
    const member = change.kind === "deleted" && room?.getMember(String(change.deletion?.sender))?.events.member;
    if (!room || !member) return;

    const changes = new RoomChanges(room.roomId);
    changes.add(change);
    const remains = remainsOf(member.event, changes);
    if (remains !== member.event) room.currentState.setStateEvents([new MatrixEvent(remains)]);
}

/** The client of version 1.2 has left the files of messages there, and only the server can have them removed. */
async function clearHttpCacheOnce(session: Session): Promise<void> {
    const isClear = new StoredValue<boolean>(personalStorageOf(session), "http cache is clear");
    if (session.shared || (await isClear.read())) return;

    if (!session.fresh) {
        const response = await fetch(`${baseUrl()}/_alphorn/v1/clear-browser-cache`, { method: "POST" });
        if (!response.ok) throw new Error("the cache was not cleared");
    }
    await isClear.write(true);
}
