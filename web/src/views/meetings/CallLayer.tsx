/** Everything about calls that is above the pages: incoming calls, the device check, and the current call. */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { CopyLinkButton, MeetingCards, MeetingEntry } from "./MeetingLayer.tsx";
import { useRoom } from "../rooms/useRoom.ts";
import { inCall } from "../state/screenLockStore.ts";
import { ActiveCallView } from "../calls/ActiveCallView.tsx";
import { useCalls } from "../calls/callsOf.ts";
import { lobby } from "../calls/callView.ts";
import { IncomingCalls } from "../calls/IncomingCalls.tsx";
import { Lobby } from "../calls/Lobby.tsx";
import { useMissedCalls } from "../calls/useMissedCalls.ts";
import "../calls/calls.css";

export default function CallLayer() {
    const calls = useCalls();
    const active = useStore(calls.active);
    const waiting = useStore(lobby);
    const room = useRoom(active?.roomId);
    useMissedCalls();
    useEffect(() => inCall.set(active !== null), [active]);
    return (
        <>
            <div className="call-cards">
                <IncomingCalls />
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
                />
            )}
        </>
    );
}
