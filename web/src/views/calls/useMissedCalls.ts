/** Counts the direct calls that were missed since this device last showed the page "Calls". */
import { useEffect, useState } from "react";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { router } from "../router.ts";
import { useCalls } from "./callsOf.ts";
import { missedBadge } from "./missedBadge.ts";
import { logFailure } from "../../model/failureLog.ts";

/** An invitation is in the timeline a moment before it rings. */
const SETTLE_MS = 500;

function loadSeen(key: string): number {
    try {
        return Number(localStorage.getItem(key)) || 0;
    } catch (error) {
        logFailure("useMissedCalls", error);
        return 0;
    }
}

function saveSeen(key: string, at: number): void {
    try {
        localStorage.setItem(key, String(at));
    } catch (error) {
        logFailure("useMissedCalls", error);
        // It is valid for this page.
    }
}

export function useMissedCalls(): void {
    const calls = useCalls();
    const key = `alphorn.callsSeen.${useClient().session.deviceId}`;
    const [seenAt, setSeenAt] = useState(() => loadSeen(key));
    const isOpen = useStore(router).page === "calls";
    useEffect(() => {
        let timer: ReturnType<typeof setTimeout> | undefined;
        const count = (): void => {
            timer = undefined;
            const missed = calls
                .history()
                .filter((call) => call.outcome === "missed" && call.at > seenAt && calls.isDirect(call.roomId));
            missedBadge.set(isOpen ? 0 : missed.length);
            if (!isOpen || !missed[0]) return;
            saveSeen(key, missed[0].at);
            setSeenAt(missed[0].at);
        };
        const countSoon = (): void => {
            timer ??= setTimeout(count, SETTLE_MS);
        };
        const stops = [calls.running.subscribe(countSoon), calls.incoming.subscribe(countSoon)];
        count();
        return () => {
            clearTimeout(timer);
            for (const stop of stops) stop();
        };
    }, [calls, key, seenAt, isOpen]);
}
