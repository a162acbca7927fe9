/** Everything about calls that is above the pages: incoming calls, the device check, and the current call. */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { inCall } from "../screenLock/screenLockStore.ts";
import { ActiveCallView } from "./ActiveCallView.tsx";
import { useCalls } from "./callsOf.ts";
import { lobby } from "./callView.ts";
import { IncomingCalls } from "./IncomingCalls.tsx";
import { Lobby } from "./Lobby.tsx";
import { useMissedCalls } from "./useMissedCalls.ts";
import "./calls.css";

export default function CallLayer() {
    const calls = useCalls();
    const active = useStore(calls.active);
    const waiting = useStore(lobby);
    useMissedCalls();
    useEffect(() => inCall.set(active !== null), [active]);
    return (
        <>
            <IncomingCalls />
            {waiting && <Lobby key={waiting.roomId} {...waiting} />}
            {active && <ActiveCallView key={active.roomId} call={active} />}
        </>
    );
}
