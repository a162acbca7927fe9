/** The way from the waiting room into the room of a meeting. */
import { ClientEvent, type MatrixClient, type Room } from "matrix-js-sdk";
import { Failure, isRefusal } from "../failures.ts";
import { sleep } from "../sdk/crypto.ts";
import { apiPath, request } from "../request.ts";
import { InvalidMeeting } from "../calls/meetingsApi.ts";

const RETRY_MS = 1_000;

/** Repeats a request while no node answers. */
export async function persistently<T>(send: () => Promise<T>, signal: AbortSignal): Promise<T> {
    for (;;) {
        try {
            return await send();
        } catch (error) {
            if (error instanceof InvalidMeeting || isRefusal(error) || signal.aborted) throw error;
            await sleep(RETRY_MS);
        }
    }
}

function nextSync(sdk: MatrixClient, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
        const done = (): void => {
            sdk.off(ClientEvent.Sync, done);
            signal.removeEventListener("abort", done);
            resolve();
        };
        sdk.on(ClientEvent.Sync, done);
        signal.addEventListener("abort", done);
    });
}

/** Waits until a host has admitted this user, and joins. Fails with "forbidden" if the host refuses. */
export async function admission(sdk: MatrixClient, roomId: string, signal: AbortSignal): Promise<Room> {
    const ownEvent = (): unknown => sdk.getRoom(roomId)?.getMember(sdk.getSafeUserId())?.events.member;
    const before = ownEvent();
    while (!signal.aborted) {
        const room = sdk.getRoom(roomId);
        const membership = room?.getMyMembership();
        if (room && membership === "join") return room;
        // The membership from an earlier visit is no answer.
        if ((membership === "leave" || membership === "ban") && ownEvent() !== before) throw new Failure("forbidden");
        const synced = nextSync(sdk, signal);
        const join = (): Promise<unknown> => request(sdk, "POST", apiPath`/rooms/${roomId}/join`, {});
        if (membership === "invite") await persistently(join, signal);
        await synced;
    }
    throw new Failure("given-up");
}
