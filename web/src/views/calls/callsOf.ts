/** The calls of the signed-in user. Only views that are loaded on demand may import this. */
import { Calls } from "../../client/calls/calls.ts";
import { deviceChoice } from "../../client/calls/deviceChoice.ts";
import type { AlphornClient } from "../../client/client.ts";
import { useClient } from "../ClientContext.ts";
import { Failure, toFailure } from "../../client/failures.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import { RUNG_PEOPLE_MAX } from "../../model/callList.ts";
import { router } from "../router.ts";
import { showError } from "../showError.ts";
import { lobby, minimised } from "./callView.ts";

const known = new WeakMap<AlphornClient, Calls>();

export function callsOf(client: AlphornClient): Calls {
    let calls = known.get(client);
    if (!calls) {
        calls = new Calls(client.sdk, client.continuity.nodeSelector, client.sites, {
            partnerIn: (roomId) => client.rooms.find(roomId)?.person ?? null,
            acceptInvitation: (roomId) => client.actions.acceptInvitation(roomId),
            onCallMoves: ({ name }, following) => {
                toasts.show({ title: t("callOthers.partnerAdds", { name }) });
                following.catch(showError);
            },
        });
        known.set(client, calls);
    }
    return calls;
}

const canCall = (): boolean => "RTCPeerConnection" in globalThis;

export const useCalls = (): Calls => callsOf(useClient());

/** Joins or starts a call. The first time on a device, the user checks camera and microphone before. */
export function startCall(calls: Calls, roomId: string, camera: boolean): void {
    minimised.set(false);
    if (canCall() && !deviceChoice.getSnapshot().checked) return lobby.set({ roomId, camera });
    joinAtOnce(calls, roomId, camera);
}

/** Joins without the check of the devices, for example because a caller is waiting. */
export function joinAtOnce(calls: Calls, roomId: string, camera: boolean): void {
    minimised.set(false);
    lobby.set(null);
    if (!canCall()) return showError(new Failure("cannot-call"));
    calls.join(roomId, { microphone: true, camera }).catch(showError);
}

/** Starts the call of a group, and rings everybody. This is urgent, so the devices are not checked first. */
export function startAndRing(calls: Calls, roomId: string): void {
    minimised.set(false);
    if (!canCall()) return showError(new Failure("cannot-call"));
    calls
        .join(roomId, { microphone: true, camera: false, announce: "none" })
        .then(() => ringEverybody(calls, roomId), showError);
}

export async function ringEverybody(calls: Calls, roomId: string): Promise<void> {
    try {
        if (await calls.ring(roomId)) toasts.show({ title: t("callOthers.ringing") });
    } catch (error) {
        const { kind } = toFailure(error);
        if (kind === "too-large") toasts.show({ title: t("callOthers.tooLarge", { limit: RUNG_PEOPLE_MAX }) });
        else if (kind === "too-many") toasts.show({ title: t("callOthers.tooOften") });
        else showError(error);
    }
}

/** How long the SDK may need until it knows a new chat. */
const NEW_ROOM_MS = 30_000;

/** Calls somebody in the direct chat, which is created if there is none. */
export async function callPerson(client: AlphornClient, calls: Calls, userId: string): Promise<void> {
    const roomId = await client.actions.openDirect(userId);
    router.go({ page: "chats", room: roomId });
    await roomKnown(client, roomId);
    startCall(calls, roomId, false);
}

function roomKnown(client: AlphornClient, roomId: string): Promise<void> {
    return new Promise((resolve, reject) => {
        const timer = setTimeout(() => end(() => reject(new Failure("offline"))), NEW_ROOM_MS);
        const stop = client.rooms.subscribe(() => client.rooms.find(roomId)?.person && end(resolve));
        const end = (then: () => void): void => {
            clearTimeout(timer);
            stop();
            then();
        };
        if (client.rooms.find(roomId)?.person) end(resolve);
    });
}
