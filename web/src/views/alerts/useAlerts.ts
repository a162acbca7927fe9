/** Hooks for the alerts API. Only views that are loaded on demand may import this. */
import { useEffect, useState } from "react";
import { Rejection, type Schemas, type InboxEntry, type AlertsApi } from "../../client/alerts/api.ts";
import { Inbox } from "../../client/alerts/inbox.ts";
import type { AlphornClient } from "../../client/client.ts";
import { toFailure } from "../../client/failures.ts";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { WritableStore } from "../../model/store.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";
import { useTranslation } from "../useTranslation.ts";

const inboxes = new WeakMap<AlphornClient, Inbox>();

export function useInboxStore(): Inbox {
    const client = useClient();
    const inbox = inboxes.get(client) ?? new Inbox(client.sdk);
    inboxes.set(client, inbox);
    return inbox;
}

export const useInbox = (): Schemas["Inbox"] | null => useStore(useInboxStore());

/** Increases with each change that this page makes, so that everything on it is loaded again. */
const revision = new WritableStore(0);

const RETRY_MS = 3_000;

export interface Resource<T> {
    value: T | null;
    /** When the value was requested, by `performance.now`. */
    at: number;
    error: TranslationKey | null;
}

/** Loads a value: again when `key` changes, after each action or failure, and `everyMs` after the last response. */
export function useResource<T>(key: string, load: (api: AlertsApi) => Promise<T>, everyMs?: number): Resource<T> {
    const { api } = useInboxStore();
    const changes = useStore(revision);
    const empty = { key, value: null, at: 0, error: null };
    const [state, setState] = useState<Resource<T> & { key: string }>(empty);
    // biome-ignore lint/correctness/useExhaustiveDependencies: `load` is a new function each time, `key` stands for it
    useEffect(() => {
        let current = true;
        let timer: ReturnType<typeof setTimeout> | undefined;
        const run = async (): Promise<void> => {
            const at = performance.now();
            const result = await load(api).then(
                (value) => ({ value, at, error: null }),
                (error) => ({ error: errorMessage(toFailure(error).kind) }),
            );
            if (!current) return;
            setState((before) => ({ ...(before.key === key ? before : empty), ...result }));
            const pauseMs = result.error ? RETRY_MS : everyMs;
            if (pauseMs) timer = setTimeout(run, pauseMs);
        };
        void run();
        return () => {
            current = false;
            clearTimeout(timer);
        };
    }, [api, key, everyMs, changes]);
    return state.key === key ? state : empty;
}

/** The last value that was loaded, so that a page stays in place while the next one loads. */
export function useLatest<T>(value: T | null): T | null {
    const [latest, setLatest] = useState(value);
    if (value !== null && value !== latest) setLatest(value);
    return value ?? latest;
}

export interface AlertAction {
    busy: boolean;
    error: string | null;
    run(work: (api: AlertsApi) => Promise<unknown>): void;
}

/** Like `useAsyncAction`, with the server's reason for a rejection. */
export function useAlertAction(): AlertAction {
    const t = useTranslation();
    const { api } = useInboxStore();
    const [state, setState] = useState({ busy: false, error: null as string | null });
    const describe = (error: unknown): string =>
        error instanceof Rejection
            ? t("alerts.rejected", { reason: error.message })
            : t(errorMessage(toFailure(error).kind));
    const run: AlertAction["run"] = async (work) => {
        setState({ busy: true, error: null });
        setState({ busy: false, error: await work(api).then(() => null, describe) });
        revision.set(revision.getSnapshot() + 1);
    };
    return { ...state, run };
}

/** Reports that an alert was seen, as soon as the page is visible and has the focus. */
export function useSeen(entry: InboxEntry): void {
    const inbox = useInboxStore();
    useEffect(() => {
        const confirm = (): void => {
            if (document.visibilityState === "visible" && document.hasFocus()) inbox.confirm(entry, "seen");
        };
        confirm();
        addEventListener("focus", confirm);
        return () => removeEventListener("focus", confirm);
    }, [inbox, entry]);
}
