/** How views load data from the server. */
import { useEffect, useRef, useState } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { toFailure, type FailureKind } from "../../client/failures.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { logFailure } from "../../model/failureLog.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";

const RETRY_MS = 3_000;

type ApiOf<Api> = (client: AlphornClient) => Api;

interface Outcome<T> {
    /** It stays after a failure, but never belongs to another key. */
    value: T | null;
    /** When the value was requested, by `performance.now`. */
    at: number;
    failure: FailureKind | null;
}

export interface ServerData<T> extends Outcome<T> {
    error: TranslationKey | null;
    load(): Promise<void>;
    /** Takes the response to a change. Earlier requests cannot overwrite it. */
    set(value: T): void;
}

const mounted = new Map<() => Promise<void>, ApiOf<unknown>>();

export const wholeClient = (client: AlphornClient): AlphornClient => client;

/** Loads everything on the page again that came from this API. */
export function reloadAll(apiOf: ApiOf<unknown>): void {
    for (const [load, source] of mounted) if (source === apiOf) void load();
}

/** Loads a value: again when `key` changes, after a failure, and `everyMs` after the last response. */
export function useServerData<Api, T>(
    apiOf: ApiOf<Api>,
    key: string,
    request: (api: Api) => Promise<T>,
    everyMs?: number,
): ServerData<T> {
    const client = useClient();
    const empty = { key, value: null, at: 0, failure: null };
    const [state, setState] = useState<Outcome<T> & { key: string }>(empty);
    const loader = useRef<{ key: string; load(ask: typeof request): Promise<void> } | null>(null);
    // biome-ignore lint/correctness/useExhaustiveDependencies: `request` is a new function each time, `key` stands for it
    useEffect(() => {
        let latest = 0;
        let timer: ReturnType<typeof setTimeout> | undefined;
        const load = async (ask = request): Promise<void> => {
            const [round, at] = [++latest, performance.now()];
            clearTimeout(timer);
            const result = await ask(apiOf(client)).then(
                (value) => ({ value, at, failure: null }),
                (error) => {
                    logFailure("useServerData", error);
                    return { failure: toFailure(error).kind };
                },
            );
            if (round !== latest) return;
            setState((before) => ({ ...(before.key === key ? before : empty), ...result }));
            const pauseMs = result.failure && result.failure !== "forbidden" ? RETRY_MS : everyMs;
            if (pauseMs) timer = setTimeout(() => void load(), pauseMs);
        };
        loader.current = { key, load };
        mounted.set(load, apiOf);
        void load();
        return () => {
            latest += 1;
            loader.current = null;
            mounted.delete(load);
            clearTimeout(timer);
        };
    }, [client, apiOf, key, everyMs]);
    const outcome = state.key === key ? state : empty;
    const load = async (ask: typeof request): Promise<void> => {
        if (loader.current?.key === key) await loader.current.load(ask);
    };
    return {
        ...outcome,
        error: outcome.failure && errorMessage(outcome.failure),
        load: () => load(request),
        set: (value) => {
            setState((before) => (before.key === key ? { ...before, value } : before));
            void load(async () => value);
        },
    };
}
