/** The room list, with search, filters, invitations, and the connection status. */
import { LayoutGrid, Search, SquarePen } from "lucide-react";
import { Suspense, useDeferredValue, useMemo, useRef, useState } from "react";
import { Virtualizer } from "virtua";
import {
    filterRooms,
    sectionsOf,
    formatCount,
    unreadConversations,
    unreadMentions,
    type ListFilter,
    isHidden,
} from "../../model/roomSummary.ts";
import { IconButton } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Button } from "../../design/Button.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { router } from "../router.ts";
import { newConversationOpen, searchWords } from "../quickSwitcher/quickSwitcherStore.ts";
import { spaceFilter } from "../state/spaceFilter.ts";
import { useSpaces } from "../data/useSpaces.ts";
import { useTranslation } from "../useTranslation.ts";
import { RoomRow } from "./RoomRow.tsx";
import { useRowMenu } from "./RowMenu.tsx";
import { useNow } from "./useNow.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { lazy } from "../lazy.tsx";
import { language } from "../../i18n/i18n.ts";
import "./rooms.css";

// Loaded after the list itself.
const ConnectionFooter = lazy(() =>
    import("../shell/ConnectionFooter.tsx").then((file) => ({ default: file.ConnectionFooter })),
);
const Announcement = lazy(() => import("../shell/Announcement.tsx").then((file) => ({ default: file.Announcement })));
const SpaceMenu = lazy(() =>
    Promise.all([import("../spaces/SpaceMenu.tsx"), language.loadNamespace("messages")]).then(([file]) => ({
        default: file.SpaceMenu,
    })),
);
const DueReminders = lazy(() => import("../saved/DueReminders.tsx"));
const ListResults = lazy(() => language.loadNamespace("rooms").then(() => import("../search/ListResults.tsx")));
const MentionList = lazy(() => language.loadNamespace("messages").then(() => import("../mentions/MentionList.tsx")));
const NewConversation = lazy(() => import("./NewConversation.tsx").then((file) => ({ default: file.NewConversation })));

const FILTERS: readonly (readonly [ListFilter, TranslationKey])[] = [
    ["all", "rooms.all"],
    ["unread", "rooms.unread"],
    ["mentions", "rooms.mentions"],
    ["people", "rooms.people"],
];

const SECTIONS: Record<"favourites" | "recent" | "low", TranslationKey> = {
    favourites: "spaces.favourites",
    recent: "rooms.recent",
    low: "spaces.low",
};

interface Props {
    current: string | undefined;
    filter: ListFilter;
    onFilter: (filter: ListFilter) => void;
}

export function RoomListPane({ current, filter, onFilter }: Props) {
    const t = useTranslation();
    const client = useClient();
    const all = useStore(client.rooms);
    const synced = useStore(client.synced);
    const opened = useStore(client.storesReady);
    const phone = useMedia(PHONE);
    const now = useNow();
    const [words, setWords] = useState("");
    const making = useStore(newConversationOpen);
    const setMaking = (is: boolean): void => newConversationOpen.set(is);
    const deferred = useDeferredValue(words);
    const chosen = useStore(spaceFilter);
    const space = useSpaces().find((one) => one.id === chosen);
    const inside = space?.descendants ?? null;
    const shown = useMemo(() => filterRooms(all, filter, deferred, inside), [all, filter, deferred, inside]);
    const rows = useMemo(() => sectionsOf(shown), [shown]);
    const scroller = useRef<HTMLDivElement>(null);
    const unread = unreadConversations(all);
    const mentions = unreadMentions(all);
    // Typing searches the chats, whatever the filter.
    const listsMentions = filter === "mentions" && words.trim() === "";
    const rowMenu = useRowMenu();

    // On a phone, the list is the whole page.
    const Pane = phone ? "main" : "aside";

    return (
        <Pane className="side" aria-label={t("shell.chats")} data-region="list">
            <header>
                <Suspense fallback={<h1>{t("shell.chats")}</h1>}>
                    <SpaceMenu />
                </Suspense>
                {inside && (
                    <Link
                        to={{ page: "chats", view: "space", space: chosen! }}
                        className="ib"
                        aria-label={t("spaces.openSpace", { name: space!.name })}
                        title={t("spaces.openSpace", { name: space!.name })}
                    >
                        <LayoutGrid className="i" aria-hidden="true" />
                    </Link>
                )}
                <span className="end row tight">
                    {phone && (
                        <ErrorBoundary of="layer">
                            <Suspense fallback={null}>
                                <ConnectionFooter compact />
                            </Suspense>
                        </ErrorBoundary>
                    )}
                    <IconButton label={t("rooms.new")} onClick={() => setMaking(true)}>
                        <SquarePen className="i" aria-hidden="true" />
                    </IconButton>
                </span>
            </header>
            <ErrorBoundary of="layer">
                <Suspense fallback={null}>
                    <Announcement closable />
                </Suspense>
            </ErrorBoundary>
            <label className="search">
                <Search className="i s" aria-hidden="true" />
                <input
                    className="grow"
                    type="search"
                    data-search
                    value={words}
                    placeholder={t("rooms.search")}
                    aria-label={t("rooms.search")}
                    onChange={(event) => setWords(event.target.value)}
                    onKeyDown={(event) => {
                        if (event.key === "Escape") setWords("");
                        if (event.key === "Enter" && words.trim() !== "" && shown[0])
                            router.go({ page: "chats", room: shown[0].id });
                        else if (event.key === "Enter" && words.trim() !== "") searchMessages(words);
                    }}
                />
                {!phone && <kbd aria-hidden="true">Ctrl K</kbd>}
            </label>
            <div className="chips" role="group" aria-label={t("rooms.filter")}>
                {FILTERS.map(([value, key]) => (
                    <button
                        key={value}
                        type="button"
                        className="chip"
                        aria-pressed={value === filter}
                        onClick={() => onFilter(value)}
                    >
                        {t(key)}
                        {value === "unread" && unread > 0 && <b>{unread}</b>}
                        {value === "mentions" && mentions > 0 && <b>{formatCount(mentions)}</b>}
                    </button>
                ))}
            </div>
            <ErrorBoundary of="layer">
                <Suspense fallback={null}>{opened && <DueReminders />}</Suspense>
            </ErrorBoundary>
            {!listsMentions && shown.length > 0 && rows.length === shown.length && (
                <h2 className="sec">{t("rooms.recent")}</h2>
            )}
            <div className="rscroll" ref={scroller} {...rowMenu.handlers}>
                {listsMentions ? (
                    <ErrorBoundary of="line">
                        <Suspense fallback={null}>{opened && <MentionList now={now} />}</Suspense>
                    </ErrorBoundary>
                ) : shown.length > 0 ? (
                    <Virtualizer as="ul" item="li" scrollRef={scroller} itemSize={56} data={rows}>
                        {(row) =>
                            row.row === "section" ? (
                                <h2 key={row.section} className="sec in-list">
                                    {t(SECTIONS[row.section])}
                                </h2>
                            ) : (
                                <RoomRow
                                    key={row.room.id}
                                    room={row.room}
                                    current={row.room.id === current}
                                    now={now}
                                />
                            )
                        }
                    </Virtualizer>
                ) : (
                    words.trim() === "" && (
                        <NoRooms known={!all.every(isHidden)} synced={synced} onNew={() => setMaking(true)} />
                    )
                )}
                {!synced && client.session.fresh && all.length > 0 && (
                    <p className="sm dim skeletons" role="status">
                        {t("rooms.fetching")}
                    </p>
                )}
                {words.trim() !== "" && opened && (
                    <ErrorBoundary of="line">
                        <Suspense fallback={null}>
                            <ListResults words={deferred} found={shown.length > 0} />
                        </Suspense>
                    </ErrorBoundary>
                )}
                {words.trim() !== "" && (
                    <button type="button" className="rrow in-messages" onClick={() => searchMessages(words)}>
                        <Search className="i" aria-hidden="true" />
                        <span className="ell">{t("rooms.inMessages", { words: `\u2068${words.trim()}\u2069` })}</span>
                    </button>
                )}
            </div>
            {rowMenu.menu}
            {!phone && (
                <ErrorBoundary of="line">
                    <Suspense fallback={<div className="line" />}>
                        <ConnectionFooter />
                    </Suspense>
                </ErrorBoundary>
            )}
            <ErrorBoundary of="layer">
                <Suspense fallback={null}>
                    {making && opened && <NewConversation onClose={() => setMaking(false)} />}
                </Suspense>
            </ErrorBoundary>
        </Pane>
    );
}

/** If no room matches, the text can be searched in messages. */
function searchMessages(words: string): void {
    searchWords.set(words.trim());
    router.go({ page: "chats", view: "search" });
}

function NoRooms({ known, synced, onNew }: { known: boolean; synced: boolean; onNew: () => void }) {
    const t = useTranslation();
    if (known) return <EmptyState title={t("rooms.noneTitle")}>{t("rooms.noneText")}</EmptyState>;
    if (!synced) {
        return (
            <div className="skeletons late" aria-busy="true">
                <p className="sm dim" role="status">
                    {t("rooms.fetching")}
                </p>
                {[1, 2, 3, 4, 5].map((one) => (
                    <div key={one} className="skeleton-row">
                        <span className="skel round" />
                        <span className="stack grow">
                            <span className="skel" />
                            <span className="skel short" />
                        </span>
                    </div>
                ))}
            </div>
        );
    }
    return (
        <EmptyState
            title={t("rooms.emptyTitle")}
            action={
                <Button variant="primary" onClick={onNew}>
                    {t("rooms.new")}
                </Button>
            }
        >
            {t("rooms.emptyText")}
        </EmptyState>
    );
}
