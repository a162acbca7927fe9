/** The layout of the client: banner, navigation, room list, room, and panel. */
import { Suspense, useEffect, useState, type ReactNode } from "react";
import { SHARE_QUERY } from "../../model/sharedContent.ts";
import type { ListFilter, RoomSummary } from "../../model/roomSummary.ts";
import type { Route } from "../../model/route.ts";
import { language } from "../../i18n/i18n.ts";
import { Toasts } from "../../design/Toasts.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { checker } from "../contentChecks/gate.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { RoomListPane } from "../rooms/RoomListPane.tsx";
import { useRoom } from "../rooms/useRoom.ts";
import { useOpenPanels } from "../state/panelState.ts";
import { RoomSettingsDialogs } from "./RoomSettingsDialogs.tsx";
import { quickSwitcherOpen, shortcutsOpen } from "../quickSwitcher/quickSwitcherStore.ts";
import { PeopleDialogs } from "../people/PeopleDialogs.tsx";
import { router } from "../router.ts";
import { OverlayHost } from "../timeline/OverlayHost.tsx";
import { useTranslation } from "../useTranslation.ts";
import { BannerSlot } from "./BannerSlot.tsx";
import { Rail, TabBar } from "./Rail.tsx";
import { useAdministratorCheck } from "./useAdministrator.ts";
import { useKeyboardShortcuts } from "./useKeyboardShortcuts.ts";
import { useSearchIndex } from "./useSearchIndex.ts";
import { Title } from "./Title.tsx";
import { OfflineHelp, useOfflineHelp } from "./useOfflineHelp.ts";
import { Welcome } from "./Welcome.tsx";
import { lazy } from "../lazy.tsx";
import { logged } from "../../model/failureLog.ts";
import "./shell.css";
import "./connection.css";

const QuickSwitcher = lazy(() =>
    language.loadNamespace("rooms").then(() => import("../quickSwitcher/QuickSwitcher.tsx")),
);
const KeyboardShortcuts = lazy(() =>
    import("./KeyboardShortcuts.tsx").then((file) => ({ default: file.KeyboardShortcuts })),
);
const RoomPane = lazy(() => import("../room/RoomPane.tsx").then((file) => ({ default: file.RoomPane })));
// Loaded while the room list is read.
RoomPane.preload().catch(logged("Shell"));
const RoomPanel = lazy(() => import("../roomPanel/RoomPanel.tsx"));
const Explore = lazy(() => language.loadNamespace("rooms").then(() => import("../spaces/Explore.tsx")));
const SearchPage = lazy(() => language.loadNamespace("rooms").then(() => import("../search/SearchPage.tsx")));
const SavedPage = lazy(() => import("../saved/SavedPage.tsx"));
const SpacePage = lazy(() => language.loadNamespace("rooms").then(() => import("../spaces/SpacePage.tsx")));
const Settings = lazy(() => language.loadNamespace("keys").then(() => import("../settings/Settings.tsx")));
const Admin = lazy(() =>
    Promise.all([import("../admin/Admin.tsx"), language.loadNamespace("admin"), language.loadNamespace("alerts")]).then(
        ([file]) => file,
    ),
);
const Help = lazy(() => language.loadNamespace("rooms").then(() => import("../help/Help.tsx")));
const People = lazy(() => import("../people/People.tsx"));
const Alerts = lazy(() => language.loadNamespace("alerts").then(() => import("../alerts/Alerts.tsx")));
const AlertLayer = lazy(() => language.loadNamespace("alerts").then(() => import("../alerts/AlertLayer.tsx")));
const Approvals = lazy(() =>
    language
        .loadNamespace("alerts")
        .then(() => language.loadNamespace("approvals"))
        .then(() => import("../approvals/Approvals.tsx")),
);
const Records = lazy(() =>
    language
        .loadNamespace("alerts")
        .then(() => language.loadNamespace("records"))
        .then(() => import("../records/Records.tsx")),
);
const ApprovalLayer = lazy(() => import("../approvals/ApprovalLayer.tsx"));
const CallsPage = lazy(() => language.loadNamespace("calls").then(() => import("../meetings/CallsPage.tsx")));
const CallLayer = lazy(() => language.loadNamespace("calls").then(() => import("../meetings/CallLayer.tsx")));
const NotificationLayer = lazy(() =>
    language.loadNamespace("keys").then(() => import("../notifications/NotificationLayer.tsx")),
);
const SecurityLayer = lazy(() => language.loadNamespace("keys").then(() => import("../security/SecurityLayer.tsx")));

const ShareLayer = lazy(() => import("../share/ShareLayer.tsx"));
/** Another app has shared something, or the installed client can open files. */
const SHARES = new URLSearchParams(location.search).has(SHARE_QUERY) || "launchQueue" in globalThis;

/** Pages without the room list. */
function pageOf(route: Route) {
    switch (route.page) {
        case "settings":
            return <Settings section={route.section} item={route.item} />;
        case "admin":
            return <Admin section={route.section} item={route.item} />;
        case "help":
            return <Help topic={route.topic} />;
        case "alerts":
            return <Alerts section={route.section} item={route.item} />;
        case "approvals":
            return <Approvals section={route.section} item={route.item} />;
        case "records":
            return <Records section={route.section} />;
        case "calls":
            return <CallsPage test={route.test} />;
        case "people":
            return <People user={route.user} />;
        default:
            return null;
    }
}

/** Pages that replace the room. */
function viewOf(route: Route, room: RoomSummary | undefined) {
    if (route.page !== "chats") return null;
    if (room?.isSpace && !room.fromCache && room.membership === "join")
        return <SpacePage key={room.id} spaceId={room.id} />;
    if (route.view === "explore") return <Explore />;
    if (route.view === "search") return <SearchPage />;
    if (route.view === "saved") return <SavedPage />;
    if (route.view === "space" && route.space) return <SpacePage key={route.space} spaceId={route.space} />;
    return null;
}

export default function Shell() {
    const route = useStore(router);
    const phone = useMedia(PHONE);
    const t = useTranslation();
    const client = useClient();
    const [filter, setFilter] = useState<ListFilter>("all");
    const keyMap = useStore(shortcutsOpen);
    const jump = useStore(quickSwitcherOpen);
    useKeyboardShortcuts(route);
    useAdministratorCheck();
    useSearchIndex();
    const still = useOfflineHelp();
    const checks = useStore(checker);
    const opened = useStore(client.storesReady);

    const own = pageOf(route);
    const room = route.page === "chats" ? route.room : undefined;
    const known = useRoom(room);
    const view = viewOf(route, known);
    // Notifications and links lead to the room of the alert service.
    useEffect(() => {
        if (known?.isAlerts) router.go({ page: "alerts", section: "inbox" }, "replace");
    }, [known]);
    const panels = useOpenPanels(route);
    const hasPanels = opened && !own && !view && known?.fromCache !== true && known?.membership !== "invite";
    const panel = hasPanels ? panels.panel : undefined;
    const stillHere = still.shown && !own && !panel && !(route.page === "chats" && route.panel === "details");
    const details = hasPanels && known !== undefined && panels.details && !stillHere;
    const columns = panel && details ? "two" : panel || details || stillHere ? "panel" : "";
    const classes = ["app", columns, own ? "nolist" : "", phone ? "phone" : ""].filter(Boolean).join(" ");
    const showList = !own && !(phone && (room || view));
    const showRoom = !own && !view && !(phone && !room) && !(phone && (panel || details));
    return (
        <div className={classes}>
            <Title />
            <BannerSlot />
            {!phone && <Rail route={route} />}
            {showList && (
                <ErrorBoundary>
                    <RoomListPane current={room} filter={filter} onFilter={setFilter} />
                </ErrorBoundary>
            )}
            {own && (
                <main className="main" id="place">
                    <ErrorBoundary>
                        <Suspense fallback={null}>{opened && own}</Suspense>
                    </ErrorBoundary>
                </main>
            )}
            {showRoom && room && !known?.isAlerts && (
                <ErrorBoundary key={room}>
                    <Suspense fallback={<main className="main" />}>
                        <RoomPane
                            roomId={room}
                            panel={panel}
                            details={details}
                            event={route.page === "chats" && route.panel !== "thread" ? route.event : undefined}
                        />
                    </Suspense>
                </ErrorBoundary>
            )}
            {showRoom && !room && <Welcome />}
            {view && !own && (
                <ErrorBoundary>
                    <Suspense fallback={<main className="main" />}>
                        {opened ? view : <main className="main" />}
                    </Suspense>
                </ErrorBoundary>
            )}
            {panel && room && (
                <ErrorBoundary>
                    <Suspense fallback={<aside className="pane" aria-label={t("timeline.details")} />}>
                        <RoomPanel
                            roomId={room}
                            panel={panel}
                            thread={route.page === "chats" ? route.thread : undefined}
                        />
                    </Suspense>
                </ErrorBoundary>
            )}
            {details && room && (
                <ErrorBoundary>
                    <Suspense fallback={<aside className="pane flat" aria-label={t("timeline.details")} />}>
                        <RoomPanel roomId={room} panel="details" />
                    </Suspense>
                </ErrorBoundary>
            )}
            <Layer>{stillHere && <OfflineHelp onClose={still.close} />}</Layer>
            {phone && !room && !view && <TabBar route={route} />}
            <Layer>
                <OverlayHost />
            </Layer>
            <Layer>
                <PeopleDialogs />
            </Layer>
            <Layer>
                <RoomSettingsDialogs />
            </Layer>
            <Layer>{checks && <checks.CheckLayer />}</Layer>
            <Toasts />
            <Layer>
                {keyMap && <KeyboardShortcuts onClose={() => shortcutsOpen.set(false)} />}
                {jump && <QuickSwitcher onClose={() => quickSwitcherOpen.set(false)} />}
            </Layer>
            <Layer>{opened && SHARES && <ShareLayer />}</Layer>
            <Layer>{opened && <SecurityLayer />}</Layer>
            <Layer>{opened && <NotificationLayer />}</Layer>
            <Layer>{opened && <ApprovalLayer />}</Layer>
            <Layer>{opened && <CallLayer />}</Layer>
            <Layer>{opened && <AlertLayer />}</Layer>
        </div>
    );
}

/** An error in a layer must not affect the page below it. */
function Layer({ children }: { children: ReactNode }) {
    return (
        <ErrorBoundary of="layer">
            <Suspense fallback={null}>{children}</Suspense>
        </ErrorBoundary>
    );
}
