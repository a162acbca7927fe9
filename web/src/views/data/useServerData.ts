/**
 * How views load data from the server, on TanStack Query.
 *
 * Views with the same key share one request and one value. A key starts with a name that one function uses, followed by
 * everything that the request depends on. A value is dropped with the last view that shows it, and belongs to one
 * device, so nothing is left for the next person at a shared computer.
 */
import { focusManager, hashKey, notifyManager, QueryClient, useQuery, type QueryFilters } from "@tanstack/react-query";
import { useCallback } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { toFailure, type FailureKind } from "../../client/failures.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { logFailure } from "../../model/failureLog.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";

const RETRY_MS = 3_000;
/** For this long, a polled value is not loaded again when the user returns to the page. */
const FRESH_MS = 5_000;
/** Asking again would get the same answer. */
const FINAL_FAILURES: readonly FailureKind[] = ["forbidden", "not-found"];

type ApiOf<Api> = (client: AlphornClient) => Api;

export type DataKey = readonly [name: string, ...parameters: unknown[]];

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

const NOTHING: Outcome<never> = { value: null, at: 0, failure: null };

const queries = new QueryClient({
    // A browser calls itself offline without the Internet, when the server may well be there.
    defaultOptions: { queries: { networkMode: "always", gcTime: 0, retry: false, structuralSharing: false } },
});

// A control that shows a value must not flip back between its change and the next task.
notifyManager.setScheduler(queueMicrotask);
focusManager.setEventListener((onReturn) => {
    const listener = (): void => onReturn();
    globalThis.addEventListener?.("focus", listener);
    globalThis.addEventListener?.("visibilitychange", listener);
    return () => {
        globalThis.removeEventListener?.("focus", listener);
        globalThis.removeEventListener?.("visibilitychange", listener);
    };
});
queries.mount();

export const wholeClient = (client: AlphornClient): AlphornClient => client;

/** A request that is under way may predate the change that is the reason to load. */
async function reload(filters: QueryFilters): Promise<void> {
    await queries.cancelQueries(filters);
    await queries.refetchQueries({ ...filters, type: "active" });
}

/** Loads everything on the page again that came from this API. */
export function reloadAll(apiOf: ApiOf<unknown>): void {
    void reload({ predicate: (query) => query.meta?.apiOf === apiOf });
}

/**
 * Loads a value: again when `key` changes, and after a failure. With `everyMs`, also that long after the last response
 * while the page is visible, and when the user returns to it.
 */
export function useServerData<Api, T>(
    apiOf: ApiOf<Api>,
    key: DataKey,
    request: (api: Api) => Promise<T>,
    everyMs?: number,
): ServerData<T> {
    const client = useClient();
    const queryKey = [client.session.deviceId, ...key];

    // Taking the signal lets the library drop the request with its last view, so that a later view does not join it.
    const ask = async ({ signal }: { signal: AbortSignal }): Promise<Outcome<T>> => {
        const at = performance.now();
        try {
            return { value: await request(apiOf(client)), at, failure: null };
        } catch (error) {
            if (!signal.aborted) logFailure("useServerData", error);
            return { ...(queries.getQueryData<Outcome<T>>(queryKey) ?? NOTHING), failure: toFailure(error).kind };
        }
    };
    const pauseAfter = (failure?: FailureKind | null): number | false =>
        failure && !FINAL_FAILURES.includes(failure) ? RETRY_MS : (everyMs ?? false);

    const { data: outcome = NOTHING } = useQuery(
        {
            queryKey,
            queryFn: ask,
            meta: { apiOf },
            staleTime: everyMs ? FRESH_MS : 0,
            refetchInterval: (query) => pauseAfter(query.state.data?.failure),
            refetchOnWindowFocus: Boolean(everyMs),
        },
        queries,
    );

    const hash = hashKey(queryKey);
    const load = useCallback(() => reload({ predicate: (query) => query.queryHash === hash }), [hash]);

    return {
        ...outcome,
        error: outcome.failure && errorMessage(outcome.failure),
        load,
        set: (value) => {
            void queries.cancelQueries({ queryKey, exact: true });
            queries.setQueryData(queryKey, { value, at: performance.now(), failure: null });
        },
    };
}
