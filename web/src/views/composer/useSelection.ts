/** Which suggestion is selected, and the keys that change that. */
import { useState, type KeyboardEvent } from "react";
import type { Suggestion, useSuggestions } from "./useSuggestions.ts";

export interface Selection {
    /** Empty after Escape. */
    offered: readonly Suggestion[];
    /** -1 if none is selected. */
    selected: number;
    /** Returns true if the key was meant for the list. */
    press(event: KeyboardEvent, isTouchKeyboard: boolean): boolean;
}

/** What the user has done with the list applies only until the text or the caret changes. */
export function useSelection(
    { all, isFirstSelected }: ReturnType<typeof useSuggestions>,
    text: string,
    caret: number,
    take: (one: Suggestion) => void,
): Selection {
    const [state, setState] = useState<{ text: string; caret: number; choice: number | "closed" } | null>(null);
    if (state && (state.text !== text || state.caret !== caret)) setState(null);

    const choice = state?.choice;
    const offered = choice === "closed" ? [] : all;
    const selected = Math.min(typeof choice === "number" ? choice : isFirstSelected ? 0 : -1, offered.length - 1);

    const press = ({ key, shiftKey, ctrlKey, metaKey }: KeyboardEvent, isTouchKeyboard: boolean): boolean => {
        if (offered.length === 0 || shiftKey || ctrlKey || metaKey) return false;

        const choose = (next: number | "closed"): void => setState({ text, caret, choice: next });
        // Tab completes a name even directly after the "@", but never guesses an emoji.
        const byTab = offered[selected] ?? (offered[0]!.kind === "emoji" ? undefined : offered[0]);
        const byEnter = isTouchKeyboard && choice === undefined ? undefined : offered[selected];

        if (key === "ArrowDown") choose((selected + 1) % offered.length);
        else if (key === "ArrowUp" && selected >= 0) choose((selected + offered.length - 1) % offered.length);
        else if (key === "Escape") choose("closed");
        else if (key === "Tab" && byTab) take(byTab);
        else if (key === "Enter" && byEnter) take(byEnter);
        else return false;

        return true;
    };

    return { offered, selected, press };
}
