/** Searches while the user is typing. */
import { useEffect, useState } from "react";
import {
    messageSearchOf,
    type MessageSearch,
    type SearchHit,
    type SearchResults,
    type MessageQuery,
} from "../../client/search/messageSearch.ts";
import { debounceOnce } from "../../model/store.ts";
import { useClient } from "../ClientContext.ts";

const SEARCH_DELAY_MS = 150;
const REPEAT_DELAY_MS = 1_000;
const FOLLOW_DELAY_MS = 50;
const NO_RESULTS: SearchResults = { hits: [], total: 0, partial: false, tookMs: 0 };

export interface CurrentResults extends SearchResults {
    /** The query to which these results belong. */
    query: string;
}

export function useSearch({ words, room, since }: MessageQuery): CurrentResults {
    const client = useClient();
    const [view, setView] = useState<CurrentResults>({ ...NO_RESULTS, query: "" });
    const [turn, setTurn] = useState(0);
    useEffect(() => {
        let here = true;
        if (words.trim() === "") {
            setView({ ...NO_RESULTS, query: "" });
            return;
        }
        const timer = setTimeout(() => {
            messageSearchOf(client)
                .find({ words: words.trim(), room, since })
                .then(
                    (found) => here && setView({ ...found, query: words }),
                    () => here && setView({ ...NO_RESULTS, partial: true, query: words }),
                );
        }, SEARCH_DELAY_MS);
        return () => {
            here = false;
            clearTimeout(timer);
        };
    }, [client, words, room, since, turn]);

    useEffect(() => void messageSearchOf(client).indexer.readRecent(), [client]);

    // Results follow their messages at once. The search is repeated when it could find others.
    const isActive = words.trim() !== "";
    useEffect(() => {
        if (!isActive) return;

        const search = messageSearchOf(client);
        const repeat = debounceOnce(() => setTurn((before) => before + 1), REPEAT_DELAY_MS);
        const follow = debounceOnce(() => setView((before) => withPresentHits(before, search)), FOLLOW_DELAY_MS);
        let { version } = search.indexer.getSnapshot();

        const subscriptions = [
            client.histories.onChange((_room, change) => change === "events" && follow()),
            client.messageSource.onChange(({ kind, roomId, ...change }) => {
                // The message need not be loaded.
                const isGone = (hit: SearchHit): boolean =>
                    hit.room === roomId && (kind === "missed" || ("eventId" in change && hit.id === change.eventId));
                if (kind === "deleted" || kind === "missed") setView((before) => without(before, isGone));
                if (kind === "expired") follow();
                else repeat();
            }),
            search.indexer.subscribe(() => {
                if (search.indexer.getSnapshot().version !== version) repeat();
                ({ version } = search.indexer.getSnapshot());
            }),
        ];

        return () => {
            for (const stop of subscriptions) stop();
        };
    }, [client, isActive]);

    return view;
}

function without(view: CurrentResults, isGone: (hit: SearchHit) => boolean): CurrentResults {
    return withHits(
        view,
        view.hits.filter((hit) => !isGone(hit)),
    );
}

function withPresentHits(view: CurrentResults, search: MessageSearch): CurrentResults {
    return withHits(
        view,
        view.hits.flatMap((hit) => search.present(hit, view.query) ?? []),
    );
}

function withHits(view: CurrentResults, hits: readonly SearchHit[]): CurrentResults {
    const isSame = hits.length === view.hits.length && hits.every((hit, at) => hit === view.hits[at]);

    return isSame ? view : { ...view, hits, total: view.total - (view.hits.length - hits.length) };
}
