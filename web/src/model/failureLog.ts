/** The failures of this page, for support. Messages of errors can quote content or secrets, so only codes are kept. */

const ENTRIES_MAX = 200;

const entries = new Map<string, { count: number; at: number }>();

/** `place` is a constant. A repeated failure is counted, so that it cannot push the others out. */
export function logFailure(place: string, error: unknown): void {
    const { name, kind, errcode, httpStatus, stack } = (error instanceof Error ? error : {}) as Record<string, unknown>;
    const source = /\/assets\/([\w.-]+\.js:\d+:\d+)/.exec(String(stack))?.[1];
    const codes = [name, kind, errcode, httpStatus, source].filter((code) => /^[\w.:-]{1,60}$/.test(`${code ?? ""}`));
    const entry = `${place}: ${codes.join(" ")}`;
    const count = (entries.get(entry)?.count ?? 0) + 1;
    entries.delete(entry);
    entries.set(entry, { count, at: Date.now() });
    if (entries.size > ENTRIES_MAX) entries.delete(entries.keys().next().value!);
}

/** For `catch`, where the work goes on with `fallback`. */
export function logged(place: string): (error: unknown) => undefined;
export function logged<T>(place: string, fallback: T): (error: unknown) => T;
export function logged(place: string, fallback?: unknown): (error: unknown) => unknown {
    return (error) => {
        logFailure(place, error);
        return fallback;
    };
}

export const failureLines = (): string[] =>
    [...entries].map(([entry, { count, at }]) => `${new Date(at).toISOString()} ${entry} (${count}×)`);
