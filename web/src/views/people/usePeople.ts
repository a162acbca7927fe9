/** People by name, role or department: colleagues immediately, others after the server has answered. */
import { useDeferredValue, useEffect, useMemo, useState } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { colleaguesOf } from "../../client/people/colleagues.ts";
import type { DirectoryUser } from "../../client/rooms/roomActions.ts";
import { findColleagues, workLine, type Colleague } from "../../model/colleagues.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { useTranslation } from "../useTranslation.ts";
import { logged } from "../../model/failureLog.ts";
import { useConnectionStatus } from "../state/connection.ts";

const SEARCH_DELAY_MS = 250;
/** Presence changes often, but only matters while the list is visible. */
const REFRESH_INTERVAL_MS = 60_000;

type Found = DirectoryUser & { duty?: string; rota?: string };

export interface FoundPeople {
    people: readonly Colleague[];
    /** True if there may be more results. */
    searching: boolean;
    /** The server has not answered, so people may be missing. */
    hasFailed: boolean;
    receivedAt: number | null;
}

/** All colleagues if `words` is empty. */
export function usePeople(words: string): FoundPeople {
    const store = colleaguesOf(useClient());
    const list = useStore(store);
    const isOffline = useConnectionStatus().state === "offline";
    const refresh = async (): Promise<void> => void (isOffline || store.refresh(REFRESH_INTERVAL_MS / 2));
    useServerData(wholeClient, ["colleagues", isOffline], refresh, REFRESH_INTERVAL_MS);
    const deferred = useDeferredValue(words);
    const known = useMemo(() => findColleagues(list.people, deferred), [list.people, deferred]);
    const { found, query } = useUserSearch(words);
    const people = useMemo(() => {
        if (deferred.trim() === "") return known;
        const onDuty = found.flatMap((one) =>
            one.duty ? { ...(store.find(one.id) ?? withoutWork(one)), department: one.duty, rota: one.rota } : [],
        );
        const seen = new Set<string>();
        return [...onDuty, ...known, ...found.map(withoutWork)].filter(({ id }) => !seen.has(id) && seen.add(id));
    }, [known, found, deferred, store]);
    return {
        people,
        searching: !list.loaded || query !== words,
        hasFailed: list.hasFailed || isOffline,
        receivedAt: list.receivedAt,
    };
}

export function useColleague(userId: string): Colleague | undefined {
    const list = colleaguesOf(useClient());
    useStore(list);
    return list.find(userId);
}

/** Department and role of a colleague. People of other servers are distinguished by their user id. */
export function usePersonLine(userId: string): string {
    const client = useClient();
    const colleague = useColleague(userId);
    if (colleague) return workLine(colleague);
    return userId.endsWith(`:${client.sdk.getDomain()}`) ? "" : userId;
}

function withoutWork(person: DirectoryUser): Colleague {
    return {
        ...person,
        department: "",
        role: "",
        site: "",
        phone: "",
        extension: "",
        email: "",
        status: null,
        presence: null,
    };
}

function useUserSearch(words: string): { found: readonly Found[]; query: string } {
    const client = useClient();
    const label = useTranslation()("people.onDuty");
    const [state, setState] = useState<{ found: readonly Found[]; query: string }>({ found: [], query: "" });
    useEffect(() => {
        let here = true;
        const timer = setTimeout(
            () => void searchUsers(client, words, label).then((found) => here && setState({ found, query: words })),
            SEARCH_DELAY_MS,
        );
        return () => {
            here = false;
            clearTimeout(timer);
        };
    }, [client, words, label]);
    return state;
}

/** Those on duty, and the server's directory. No profile is requested: its address would contain the words, and proxies log addresses. */
async function searchUsers(client: AlphornClient, words: string, label: string): Promise<readonly Found[]> {
    const [found, onDuty] = await Promise.all([
        client.actions.searchUsers(words),
        words.trim().length > 2
            ? import("../../client/alerts/duties.ts").then(
                  ({ findOnDuty }) => findOnDuty(client, words, (rota) => `${label} ${rota}`),
                  logged("usePeople", []),
              )
            : [],
    ]);
    return [...onDuty, ...found];
}
