/** Keyboard shortcuts of a call: M, V, S, H, and Space to talk while muted. */
import { useEffect } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { showError } from "../showError.ts";

const TYPING = "input, textarea, select, [contenteditable], [role=menu], [role=dialog], dialog";

export function useCallKeys(call: ActiveCall, on: boolean): void {
    useEffect(() => {
        if (!on) return;
        let talking = false;
        const pressed = (event: KeyboardEvent): void => {
            const target = event.target as Element;
            if (event.ctrlKey || event.metaKey || event.altKey || event.repeat || target.closest(TYPING)) return;
            const { microphone, camera, screen } = call.getSnapshot();
            // With push-to-talk, Enter presses the other buttons.
            const spaceButtons = call.talk.getSnapshot().enabled ? ".talk" : "button";
            if (event.key === "m") void call.setMicrophone(!microphone);
            else if (event.key === "v") void call.setCamera(!camera);
            else if (event.key === "s") void call.setScreen(!screen);
            else if (event.key === "h") call.gestures.toggleHand().catch(showError);
            else if (event.key === " " && !microphone && !target.closest(spaceButtons)) {
                talking = true;
                void call.setMicrophone(true);
            } else return;
            event.preventDefault();
        };
        const stopTalking = (): void => {
            if (!talking) return;
            talking = false;
            void call.setMicrophone(false);
        };
        const released = (event: KeyboardEvent): void => {
            if (event.key !== " " || !talking) return;
            event.preventDefault();
            stopTalking();
        };
        // A window without the focus does not learn that the key was released.
        addEventListener("blur", stopTalking);
        addEventListener("keydown", pressed);
        addEventListener("keyup", released);
        return () => {
            stopTalking();
            removeEventListener("blur", stopTalking);
            removeEventListener("keydown", pressed);
            removeEventListener("keyup", released);
        };
    }, [call, on]);
}
