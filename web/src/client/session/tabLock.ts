/**
 * Only one tab at a time uses the session, because the crypto store does not support two writers. Other tabs offer to
 * take over.
 */
import { logged } from "../../model/failureLog.ts";

const LOCK = "alphorn-session";
const CHANNEL = "alphorn-tabs";
/** Changes with each theft. Unlike the lock, it can be read without waiting. */
const THIEF = "alphorn.tab-thief";
const ANSWER_MS = 5_000;
const RELEASE_MS = 30_000;

export interface TabLock {
    release(): void;
}

/**
 * Acquires the lock for this tab. Returns null if another tab has it and `force` is false. With `force`, the other tab
 * is asked to release it, which calls its `onLost`. A tab that the browser has frozen cannot answer: its lock is stolen,
 * and it learns that as soon as it wakes up.
 */
export async function acquireTabLock(force: boolean, onLost: (isStolen: boolean) => void): Promise<TabLock | null> {
    const { locks } = navigator;
    if (!locks) return { release: () => undefined };
    const [channel, id] = [new BroadcastChannel(CHANNEL), crypto.randomUUID()];
    const request = (options: LockOptions): Promise<(() => void) | null> =>
        new Promise((resolve) => {
            const hold = (lock: Lock | null) => (lock ? new Promise<void>((done) => resolve(done)) : resolve(null));
            locks.request(LOCK, options, hold).catch(() => resolve(null));
        });
    const patience = new AbortController();
    let timer = setTimeout(() => patience.abort(), ANSWER_MS);
    channel.onmessage = () => {
        clearTimeout(timer);
        timer = setTimeout(() => patience.abort(), RELEASE_MS);
    };
    if (force) channel.postMessage("let go");
    let held = await request(force ? { signal: patience.signal } : { ifAvailable: true });
    if (!held && force) {
        localStorage.setItem(THIEF, id);
        const all = (await locks.query()).held ?? [];
        held = await request({ steal: true });
        const frozen = all.find(({ name }) => name === LOCK)?.clientId;
        for (const { name = LOCK, clientId } of all)
            if (clientId === frozen && name !== LOCK) await locks.request(name, { steal: true }, () => undefined);
    }
    if (!held) {
        channel.close();
        return null;
    }
    const thief = localStorage.getItem(THIEF);
    const checkTheft = (): boolean => {
        const isStolen = (localStorage.getItem(THIEF) ?? thief) !== thief;
        if (isStolen) onLost(true);
        return isStolen;
    };
    document.addEventListener("resume", checkTheft);
    addEventListener("storage", checkTheft);
    channel.onmessage = ({ data }) => {
        if (data !== "let go" || checkTheft()) return;
        channel.postMessage("letting go");
        onLost(false);
    };
    return {
        release: () => {
            document.removeEventListener("resume", checkTheft);
            removeEventListener("storage", checkTheft);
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
