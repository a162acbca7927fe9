/** Hooks that load data from the administration API. */
import { useEffect, useMemo, useState } from "react";
import type { AdminApi, ResultPage } from "../../../client/admin/admin.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import { PagedList, type PagedListState } from "../../../client/admin/pagedList.ts";
import { useStore } from "../../../design/useStore.ts";
import { useClient } from "../../ClientContext.ts";

export function useAdminApi(): AdminApi {
    return adminApiOf(useClient());
}

/** `wanted` identifies the request: the list is loaded again when it changes. */
export function usePagedList<T>(
    wanted: string,
    ask: (admin: AdminApi, from: string | undefined) => Promise<ResultPage<T>>,
): { of: PagedList<T>; list: PagedListState<T> } {
    const admin = useAdminApi();
    // biome-ignore lint/correctness/useExhaustiveDependencies: `ask` is a new function each time, `wanted` stands for it
    const of = useMemo(() => new PagedList<T>((from) => ask(admin, from)), [admin, wanted]);
    useEffect(() => void of.load(), [of]);
    return { of, list: useStore(of) };
}

/** The typed text, after a short pause. */
export function useDebounced(text: string, delayMs = 250): string {
    const [calm, setCalm] = useState(text);
    useEffect(() => {
        const timer = setTimeout(() => setCalm(text), delayMs);
        return () => clearTimeout(timer);
    }, [text, delayMs]);
    return calm;
}
