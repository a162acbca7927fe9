/** Counts the calls that were missed since any device of the user last showed the page "Calls". */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { logged } from "../../model/failureLog.ts";
import { router } from "../router.ts";
import { useCalls } from "./callsOf.ts";
import { missedBadge } from "./missedBadge.ts";

/** A page that was left open at an empty desk must not clear the count of the other devices. */
const SIGNS_OF_PRESENCE = ["pointermove", "pointerdown", "keydown"];

export function useMissedCalls(): void {
    const { list } = useCalls();
    const count = useStore(list).unseen.length;
    const isOpen = useStore(router).page === "calls";

    useEffect(() => missedBadge.set(count), [count]);

    useEffect(() => {
        if (isOpen) list.markSeen().catch(logged("useMissedCalls"));
    }, [list, isOpen]);

    useEffect(() => {
        if (!isOpen || count === 0) return;

        const listening = new AbortController();
        const markSeen = (): void => {
            listening.abort();
            list.markSeen().catch(logged("useMissedCalls"));
        };
        for (const type of SIGNS_OF_PRESENCE) addEventListener(type, markSeen, { signal: listening.signal });
        return () => listening.abort();
    }, [list, isOpen, count]);
}
