/**
 * On phones, the Back button closes the topmost dialog or menu instead of leaving the page. For this, the browser's
 * history has one additional entry while anything is open.
 */
import { useEffect, useRef } from "react";
import { goBack, inTurn, onTraversal, pushEntry } from "./browserHistory.ts";
import { PHONE } from "./useMedia.ts";

/** One dialog often opens when another closes: the entry is used again. */
const REUSE_MS = 120;

const layers: { close: () => void }[] = [];
/** The topmost history entry is the additional one. */
let hasEntry = false;

function updateEntry(): void {
    const needsEntry = layers.length > 0;
    if (hasEntry === needsEntry) return;

    hasEntry = needsEntry;
    if (needsEntry) pushEntry();
    else goBack(1);
}

function updateSoon(): void {
    setTimeout(() => inTurn(updateEntry), REUSE_MS);
}

/** Before the client goes to another page: returns true if that page has to replace the additional entry. */
export function takeHistoryEntry(): boolean {
    const had = hasEntry;
    hasEntry = false;
    if (had) updateSoon();
    return had;
}

onTraversal(() => {
    if (takeHistoryEntry()) layers.at(-1)?.close();
});

export function useCloseOnBack(open: boolean, close: () => void): void {
    const latest = useRef(close);
    latest.current = close;
    useEffect(() => {
        if (!open || !matchMedia(PHONE).matches) return;
        const layer = { close: () => latest.current() };
        layers.push(layer);
        inTurn(updateEntry);
        return () => {
            layers.splice(layers.indexOf(layer), 1);
            updateSoon();
        };
    }, [open]);
}
