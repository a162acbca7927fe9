/** Everything about calls that is above the pages: incoming calls, the device check, and the current calls. */
import { useLayoutEffect } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { toasts, Toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { CopyLinkButton, MeetingCards, MeetingEntry } from "./MeetingLayer.tsx";
import { usePhoneCall } from "./usePhoneCall.tsx";
import { useRoom } from "../rooms/useRoom.ts";
import { showError } from "../showError.ts";
import { ActiveCallView } from "../calls/ActiveCallView.tsx";
import { CallCard } from "../calls/CallCard.tsx";
import { useCalls } from "../calls/callsOf.ts";
import { lobby } from "../calls/callView.ts";
import { IncomingCalls } from "../calls/IncomingCalls.tsx";
import { Lobby } from "../calls/Lobby.tsx";
import { RejoinCards } from "../calls/RejoinCards.tsx";
import { useCallLifeCycle } from "../calls/useCallLifeCycle.ts";
import { useMissedCalls } from "../calls/useMissedCalls.ts";
import "../calls/calls.css";
import "../calls/callCards.css";

interface Lines {
    active: ActiveCall | null;
    held: ActiveCall | null;
}

export default function CallLayer({ isLocked = false }: { isLocked?: boolean }) {
    const { lines } = useCalls();
    const active = useStore(lines.active);
    const held = useStore(lines.held);
    useCallLifeCycle(lines, isLocked);

    return isLocked ? <LockedCalls active={active} held={held} /> : <UnlockedCalls active={active} held={held} />;
}

function LockedCalls({ active, held }: Lines) {
    // Those from before the lock can name rooms.
    useLayoutEffect(() => {
        for (const { id } of toasts.getSnapshot()) toasts.drop(id);
    }, []);

    return (
        <>
            <Toasts />
            <IncomingCalls isLocked />
            {[active, held].map((call) => call && <CallCard key={call.roomId} call={call} isLocked />)}
        </>
    );
}

function UnlockedCalls({ active, held }: Lines) {
    const calls = useCalls();
    const waiting = useStore(lobby);
    const room = useRoom(active?.roomId);
    const phone = usePhoneCall(active);
    useMissedCalls();

    const retry = (call: ActiveCall): void => {
        const wasMuted = call.getSnapshot().since === null ? call.startsMuted : call.media.getSnapshot().muted;
        calls.join(call.roomId, { microphone: !wasMuted, camera: false }).catch(showError);
    };

    return (
        <>
            <div className="call-cards">
                <IncomingCalls isLocked={false} />
                {held && <CallCard key={held.roomId} call={held} isLocked={false} />}
                <RejoinCards />
                <MeetingCards />
            </div>
            <MeetingEntry />
            {waiting && <Lobby key={waiting.roomId} {...waiting} />}
            {active && (
                <ActiveCallView
                    key={active.roomId}
                    call={active}
                    room={room}
                    hostActions={<CopyLinkButton roomId={active.roomId} />}
                    onHold={held ? undefined : () => calls.lines.swap()}
                    onRetry={active.order.isPhoneCall ? undefined : () => retry(active)}
                    {...phone}
                />
            )}
        </>
    );
}
