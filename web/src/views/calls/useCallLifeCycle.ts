/** Ties calls to the page and the session, so that no microphone is open unseen. */
import { useEffect } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { isLive, type CallLines } from "../../client/calls/callLines.ts";
import { noteCall } from "../../client/calls/interruptedCalls.ts";
import { throttle } from "../../model/store.ts";
import { app } from "../app.ts";
import { inCall } from "../state/screenLockStore.ts";
import { playTonesOf } from "./callTones.ts";
import { useLiveCall } from "./useLiveCall.ts";

/** The time for one view of a call to replace another, as when the screen is locked. */
const UNSEEN_MS_MAX = 5_000;
const NOTE_INTERVAL_MS = 1_000;

let unseenTimer: ReturnType<typeof setTimeout> | undefined;
const notedCalls = new WeakSet<ActiveCall>();

export function useCallLifeCycle(lines: CallLines<ActiveCall>, isLocked: boolean): void {
    const active = useLiveCall(lines.active);
    const held = useLiveCall(lines.held);

    useEffect(() => {
        inCall.set(active !== null);
        return () => inCall.set(false);
    }, [active]);

    useEffect(() => {
        for (const call of [active, held].filter((one) => one !== null)) {
            playTonesOf(call);
            noteUntilEnd(call);
            // A locked screen has no preview that would show what is being sent.
            if (isLocked) stopPictures(call);
        }
    }, [active, held, isLocked]);

    // A call that is still joining opens its camera later.
    useEffect(() => {
        if (!isLocked) return;

        return active?.media.subscribe(() => {
            if (active.media.getSnapshot().camera) void active.setCamera(false);
        });
    }, [active, isLocked]);

    useEffect(() => {
        app.endCalls = () => lines.leaveAll();
        clearTimeout(unseenTimer);

        // If no other view takes over, for example after an error, nobody could mute the call.
        return () => {
            unseenTimer = setTimeout(() => {
                for (const call of lines.all()) {
                    void call.setMicrophone(false);
                    stopPictures(call);
                }
            }, UNSEEN_MS_MAX);
        };
    }, [lines]);
}

function stopPictures(call: ActiveCall): void {
    void call.setCamera(false);
    void call.setScreen(false);
}

/** The note is renewed all the time, because a page that crashes gets no last event. */
function noteUntilEnd(call: ActiveCall): void {
    if (notedCalls.has(call)) return;
    notedCalls.add(call);

    const note = (): void => {
        const { muted, camera } = call.media.getSnapshot();
        if (isLive(call)) noteCall(call.roomId, { microphone: !muted, camera: camera !== null });
    };
    const renew = throttle(note, NOTE_INTERVAL_MS);

    call.media.subscribe(note);
    call.subscribe(() => (isLive(call) ? renew() : noteCall(call.roomId, null)));
}
