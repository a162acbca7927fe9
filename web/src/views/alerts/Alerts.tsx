/** Alerts: those to this user, and sending and following them for people with roles. */
import { Suspense, useEffect } from "react";
import { EmptyState } from "../../design/Empty.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { lazy } from "../lazy.tsx";
import { useTranslation } from "../useTranslation.ts";
import { AlertsNav } from "./AlertsNav.tsx";
import { HistoryPage } from "./HistoryPage.tsx";
import { InboxPage } from "./InboxPage.tsx";
import { EarlierNotices, FreshNotices, useNotices } from "./Notices.tsx";
import { BoardPage } from "./board/BoardPage.tsx";
import { Wall } from "./board/Wall.tsx";
import { ComposePage } from "./compose/ComposePage.tsx";
import { TemplatesPage } from "./setup/TemplatesPage.tsx";
import { useInboxStore } from "../data/useAlerts.ts";
import { Link } from "../Link.tsx";
import { FolderPage } from "./folder/FolderPage.tsx";
import { PublishPage } from "./folder/PublishPage.tsx";
import "./alertCard.css";
import "./alerts.css";

const OnCallPage = lazy(() => language.loadNamespace("onCall").then(() => import("./onCall/OnCallPage.tsx")));
const ProblemsPage = lazy(() => language.loadNamespace("onCall").then(() => import("./problems/ProblemsPage.tsx")));
const incidentTexts = () => Promise.all([language.loadNamespace("incidents"), language.loadNamespace("onCall")]);
const IncidentsPage = lazy(() => incidentTexts().then(() => import("./incidents/IncidentsPage.tsx")));
const WarningsPage = lazy(() => incidentTexts().then(() => import("./warnings/WarningsPage.tsx")));

export default function Alerts({ section, item }: { section?: string; item?: string }) {
    const t = useTranslation();
    const phone = useMedia(PHONE);
    const store = useInboxStore();
    const inbox = useStore(store);
    useEffect(() => void store.refresh(), [store]);
    if (!inbox && section !== "folder")
        return (
            <div className="page late">
                <EmptyState
                    title={t("alerts.waitingForServer")}
                    action={
                        <Link to={{ page: "alerts", section: "folder" }} className="btn">
                            {t("link.folder")}
                        </Link>
                    }
                />
                <AllNotices />
            </div>
        );
    if (section === "wall") return <Wall id={item} />;
    return (
        <div className="al">
            {(!phone || !section) &&
                (inbox ? (
                    <AlertsNav inbox={inbox} section={section ?? (phone ? "" : "inbox")} item={item} />
                ) : (
                    <div className="side" />
                ))}
            {(!phone || section) && (
                <Suspense>
                    <Section key={`${section} ${item}`} section={section} item={item} />
                </Suspense>
            )}
        </div>
    );
}

/** Notices arrive by sync, so they can be read while the list of alerts is missing. */
function AllNotices() {
    const { fresh, earlier } = useNotices();
    return (
        <>
            <FreshNotices notices={fresh} />
            <EarlierNotices notices={earlier} />
        </>
    );
}

function Section({ section, item }: { section?: string; item?: string }) {
    switch (section) {
        case "new":
            return <ComposePage id={item} />;
        case "board":
            return <BoardPage id={item ?? ""} />;
        case "folder":
            return <FolderPage id={item} />;
        case "publish":
            return <PublishPage />;
        case "history":
            return <HistoryPage />;
        case "templates":
            return <TemplatesPage id={item} />;
        case "oncall":
            return <OnCallPage id={item} />;
        case "problems":
            return <ProblemsPage />;
        case "incidents":
            return <IncidentsPage id={item} />;
        case "warnings":
            return <WarningsPage />;
        default:
            return <InboxPage />;
    }
}
