/** Waits for the result of a request to arrive by sync. */
import { ClientEvent, type MatrixClient } from "matrix-js-sdk";
import { Failure } from "../failures.ts";

const SYNC_MS_MAX = 30_000;

/** Resolves with false if the condition does not hold in time. */
export function isSyncedWithin(sdk: MatrixClient, ms: number, holds: () => boolean): Promise<boolean> {
    return new Promise((resolve) => {
        const end = (): void => {
            clearTimeout(timer);
            sdk.off(ClientEvent.Sync, check);
            resolve(holds());
        };
        const check = (): void => {
            if (holds()) end();
        };

        const timer = setTimeout(end, ms);
        sdk.on(ClientEvent.Sync, check);
        check();
    });
}

export async function untilSynced(sdk: MatrixClient, holds: () => boolean): Promise<void> {
    if (!(await isSyncedWithin(sdk, SYNC_MS_MAX, holds))) throw new Failure("offline");
}

/** Waits until the user is a member of a room, and its state is known. */
export function untilJoined(sdk: MatrixClient, roomId: string): Promise<void> {
    return untilSynced(sdk, () => {
        const room = sdk.getRoom(roomId);
        return room?.getMyMembership() === "join" && room.getMember(room.myUserId)?.membership === "join";
    });
}
