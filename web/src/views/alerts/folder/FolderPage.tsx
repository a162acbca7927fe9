/** The emergency folder, or one of its items with its file. */
import { FileText, Printer, ZoomIn } from "lucide-react";
import { useEffect, useState } from "react";
import type { PublishedItem } from "../../../client/folder/folderStore.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { EmptyState } from "../../../design/Empty.tsx";
import { Name } from "../../../design/Name.tsx";
import { useStore } from "../../../design/useStore.ts";
import { useServerData, wholeClient } from "../../data/useServerData.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { Page } from "../../parts/Page.tsx";
import { useConnectionStatus } from "../../state/connection.ts";
import { useTranslation } from "../../useTranslation.ts";
import { AsOf } from "../offline/AsOf.tsx";
import { EmergencyCall } from "../offline/EmergencyCall.tsx";
import { CopyStatus } from "./CopyStatus.tsx";
import { ItemFacts, ItemPages, ItemText } from "./ItemContent.tsx";
import { KIND_LABELS } from "./labels.ts";
import { PrintSheet } from "./PrintSheet.tsx";
import { useFilePages, type DrawnFiles } from "./useFilePages.ts";
import { useFolder } from "./useFolder.ts";
import "./folder.css";

const rankOf = ({ item }: PublishedItem): number => Object.keys(KIND_LABELS).indexOf(item.kind);

const inOrder = (items: readonly PublishedItem[]): PublishedItem[] =>
    items.toSorted(
        (one, other) =>
            rankOf(one) - rankOf(other) || one.item.title.localeCompare(other.item.title, undefined, { numeric: true }),
    );

/** The newest version, or without a server the one whose files are on the device. */
function useContent() {
    const { folder, updater } = useFolder();
    const { stored, live, ...state } = useStore(folder);
    const isOffline = useConnectionStatus().state === "offline";
    useServerData(wholeClient, ["folder"], () => folder.load());

    const needsUpdate = live !== null && live.version !== stored?.version;
    useEffect(() => {
        if (needsUpdate) void updater.update();
    }, [updater, needsUpdate]);

    return { ...state, content: isOffline ? (stored ?? live) : (live ?? stored) };
}

export function FolderPage({ id }: { id?: string }) {
    const t = useTranslation();
    const { content, canPublish, hasFailed } = useContent();
    const [printRequests, setPrintRequests] = useState(0);

    const opened = content?.items.find((one) => one.id === id);
    const items = opened ? [opened] : inOrder(content?.items ?? []);
    const drawn = useFilePages(opened || printRequests > 0 ? items : []);

    const actions = (
        <>
            {items.length > 0 && (
                <Button busy={printRequests > 0 && !drawn.isDone} onClick={() => setPrintRequests(printRequests + 1)}>
                    <Printer className="i" aria-hidden="true" />
                    {t("folder.print")}
                </Button>
            )}
            {canPublish && !opened && (
                <Link to={{ page: "alerts", section: "publish" }} className="btn">
                    {t("folder.manage")}
                </Link>
            )}
        </>
    );

    return (
        <Page
            title={opened ? <Name of={opened.item.title} /> : t("link.folder")}
            backSection={opened && "folder"}
            subtitle={
                content && (
                    <p className="sm muted">
                        <AsOf time={content.receivedAt} />
                    </p>
                )
            }
            actions={actions}
        >
            {opened ? (
                <OpenedItem published={opened} drawn={drawn} />
            ) : (
                <div className="al-form al-narrow">
                    <Shortcuts />
                    {!content &&
                        (hasFailed ? (
                            <ErrorLine error="folder.notLoaded" />
                        ) : (
                            <p role="status">{t("folder.loading")}</p>
                        ))}
                    {content && <CopyStatus />}
                    {content && items.length === 0 && (
                        <EmptyState title={t(hasFailed ? "folder.wasEmpty" : "folder.empty")} />
                    )}
                    {items.map((one) => (
                        <ItemCard key={one.id} {...one} />
                    ))}
                </div>
            )}
            {content && (
                <PrintSheet items={items} drawn={drawn} receivedAt={content.receivedAt} requests={printRequests} />
            )}
        </Page>
    );
}

/** What the device stores in addition to the items. */
function Shortcuts() {
    const t = useTranslation();

    return (
        <>
            <EmergencyCall />
            <div className="row wrap">
                <Link to={{ page: "people" }} className="btn">
                    {t("shell.people")}
                </Link>
                <Link to={{ page: "alerts", section: "inbox" }} className="btn">
                    {t("alerts.inbox")}
                </Link>
                <Link to={{ page: "alerts", section: "incidents" }} className="btn">
                    {t("alerts.incidents")}
                </Link>
            </div>
        </>
    );
}

function ItemCard(published: PublishedItem) {
    const { id, item, file_missing } = published;
    const to = { page: "alerts", section: "folder", item: id } as const;

    return (
        <article className="card al-box folder-item" aria-label={item.title}>
            <div>
                <h2>
                    <Link to={to}>
                        <Name of={item.title} />
                    </Link>
                </h2>
                <ItemFacts {...published} />
            </div>
            <ItemText {...item} />
            {item.file && !file_missing && (
                <Link to={to} className="card al-tile">
                    <FileText className="i l" aria-hidden="true" />
                    <Name of={item.file.name} className="b" />
                </Link>
            )}
        </article>
    );
}

function OpenedItem({ published, drawn }: { published: PublishedItem; drawn: DrawnFiles }) {
    const t = useTranslation();
    const [isZoomed, setZoomed] = useState(false);
    const { item } = published;

    return (
        <div className="al-form folder-item">
            <div className="row">
                <div className="grow">
                    <ItemFacts {...published} />
                </div>
                {item.file && (
                    <IconButton
                        label={t("folder.zoom")}
                        on={isZoomed}
                        aria-pressed={isZoomed}
                        onClick={() => setZoomed(!isZoomed)}
                    >
                        <ZoomIn className="i" aria-hidden="true" />
                    </IconButton>
                )}
            </div>
            <ItemText {...item} />
            {item.file && (
                <div className={isZoomed ? "al-form folder-zoomed" : "al-form al-narrow"}>
                    <ItemPages file={item.file} drawn={drawn} />
                </div>
            )}
        </div>
    );
}
