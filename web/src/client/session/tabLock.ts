/**
 * Only one tab at a time uses the session, because the crypto store does not support two writers. Other tabs offer to
 * take over.
 */
import { logged } from "../../model/failureLog.ts";

const LOCK = "alphorn-session";
const CHANNEL = "alphorn-tabs";

export interface TabLock {
    release(): void;
}

/**
 * Acquires the lock for this tab. Returns null if another tab has it and `force` is false. With `force`, the other tab
 * is asked to release it, which calls its `onAsked`.
 */
export async function acquireTabLock(force: boolean, onAsked: () => void): Promise<TabLock | null> {
    if (!navigator.locks) return { release: () => undefined };
    const channel = new BroadcastChannel(CHANNEL);
    if (force) channel.postMessage("let go");
    const held = await new Promise<(() => void) | null>((resolve) => {
        const options: LockOptions = force ? { mode: "exclusive" } : { mode: "exclusive", ifAvailable: true };
        void navigator.locks.request(LOCK, options, (lock) => {
            if (!lock) {
                resolve(null);
                return undefined;
            }
            return new Promise<void>((done) => resolve(done));
        });
    });
    if (!held) {
        channel.close();
        return null;
    }
    channel.onmessage = () => onAsked();
    return {
        release: () => {
            channel.close();
            held();
        },
    };
}

/** Resolves when no tab has the lock any more. Never resolves in browsers without this API. */
export async function waitForTabLock(signal: AbortSignal): Promise<boolean> {
    if (!navigator.locks) return false;
    return navigator.locks.request(LOCK, { signal }, () => true).catch(logged("tabLock", false));
}
