/** The button that the user holds to speak in a push-to-talk call. */
import { Hourglass, Mic } from "lucide-react";
import { useEffect, useRef, type KeyboardEvent } from "react";
import type { PushToTalk } from "../../client/calls/pushToTalk.ts";
import { useStore } from "../../design/useStore.ts";
import { playTone } from "../notifications/sounds.ts";
import { useTranslation } from "../useTranslation.ts";

const LABELS = { idle: "calls.talk", waiting: "calls.talkWait", speaking: "calls.talkNow" } as const;

export function TalkButton({ talk }: { talk: PushToTalk }) {
    const t = useTranslation();
    const { turn } = useStore(talk);
    const previous = useRef(turn);
    useEffect(() => {
        // People who hold the button rarely look at it.
        if (turn === "waiting") playTone("message");
        if (turn === "speaking" && previous.current === "waiting") playTone("mention");
        previous.current = turn;
    }, [turn]);
    useEffect(() => () => talk.setPressed(false), [talk]);
    const onKey = (event: KeyboardEvent): void => {
        if (event.key !== " " && event.key !== "Enter") return;
        event.preventDefault();
        talk.setPressed(event.type === "keydown");
    };
    const Icon = turn === "waiting" ? Hourglass : Mic;
    return (
        <button
            type="button"
            className={turn === "speaking" ? "call-control talk on" : "call-control talk"}
            aria-pressed={turn !== "idle"}
            onPointerDown={(event) => {
                event.currentTarget.setPointerCapture(event.pointerId);
                talk.setPressed(true);
            }}
            onLostPointerCapture={() => talk.setPressed(false)}
            onBlur={() => talk.setPressed(false)}
            onKeyDown={onKey}
            onKeyUp={onKey}
            // Screen readers cannot hold a button. Their click switches it on and off.
            onClick={({ detail }) => talk.setPressed(detail === 0 && turn === "idle")}
            onContextMenu={(event) => event.preventDefault()}
        >
            <Icon className="i l" aria-hidden="true" />
            {t(LABELS[turn])}
        </button>
    );
}
