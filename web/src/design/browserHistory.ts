/**
 * Changes the browser's history in order. Going back takes a moment, and would undo an entry that is added meanwhile.
 * Each entry knows the paths before it.
 */

const TRAIL_MAX = 20;

/** The changes that wait while the client is going back. */
let waiting: (() => void)[] | null = null;
const listeners: (() => void)[] = [];

/** The paths of the previous entries, the nearest first. */
export const trail = (): string[] => history.state?.trail ?? [];

export function inTurn(change: () => void): void {
    if (waiting) waiting.push(change);
    else change();
}

export function pushEntry(path?: string): void {
    const paths = [location.pathname, ...trail()].slice(0, TRAIL_MAX);
    history.pushState({ ...history.state, trail: paths }, "", path);
}

export function goBack(steps: number): void {
    waiting = [];
    history.go(-steps);
}

/** Calls the listener when the user has gone back or forward. */
export function onTraversal(listener: () => void): void {
    listeners.push(listener);
}

globalThis.addEventListener?.("popstate", () => {
    const due = waiting ?? listeners;
    waiting = null;
    due.forEach(inTurn);
});
