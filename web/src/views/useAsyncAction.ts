/** An action that takes a while and can fail: whether it runs, and how it ended. */
import { useState } from "react";
import { toFailure } from "../client/failures.ts";
import { toasts } from "../design/Toasts.tsx";
import type { TranslationKey } from "../i18n/i18n.ts";
import { errorMessage } from "./errorMessage.ts";
import { logFailure } from "../model/failureLog.ts";

export interface AsyncAction {
    busy: boolean;
    error: TranslationKey | null;
    /** The `done` text of the last run; null if it failed, or a toast shows the text. */
    done: string | null;
    /** Returns true if `work` succeeded. */
    run(work: () => Promise<unknown>, done?: string): Promise<boolean>;
    fail(error: TranslationKey): void;
    clear(): void;
}

/** `toast`: shows `done` in a toast, for views that close when the action has succeeded. */
export function useAsyncAction({ toast = false } = {}): AsyncAction {
    const [busy, setBusy] = useState(false);
    const [error, setError] = useState<TranslationKey | null>(null);
    const [done, setDone] = useState<string | null>(null);
    const clear = (): void => {
        setError(null);
        setDone(null);
    };
    const run = async (work: () => Promise<unknown>, title?: string): Promise<boolean> => {
        setBusy(true);
        clear();
        try {
            await work();
        } catch (thrown) {
            logFailure("useAsyncAction", thrown);
            const { kind } = toFailure(thrown);
            if (kind === "unknown") console.error(thrown);
            if (kind !== "given-up") setError(errorMessage(kind));
            return false;
        } finally {
            setBusy(false);
        }
        if (title && toast) toasts.show({ title });
        else if (title) setDone(title);
        return true;
    };
    return { busy, error, done, run, fail: setError, clear };
}
