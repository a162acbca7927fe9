/** The banner at the top of the page: the most severe problem, if there is one. */
import { Check, CloudOff, HardDrive, Phone, PlugZap, RefreshCw, Unplug } from "lucide-react";
import { Suspense, useMemo, type ReactNode } from "react";
import type { Notice } from "../../continuity/notice.ts";
import { phoneUrl } from "../../model/organisation.ts";
import { clockTime } from "../../model/time.ts";
import { DEPARTURE } from "../../model/moves.ts";
import { HasAccountData, TOUR } from "../../client/session/hasAccountData.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { Link } from "../Link.tsx";
import { lazy } from "../lazy.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { banner, type Banner } from "../state/bannerStore.ts";
import { CriticalMessages } from "./CriticalMessages.tsx";
import { useConnectionStatus, useContinuity, useNotice, useOutbox } from "../state/connection.ts";
import { organisation } from "./organisationStore.ts";
import { reloadReason } from "./updateStore.ts";
import { useSecondWayBanner } from "./useSecondWayBanner.tsx";
import { useSoundBanner } from "./useSoundBanner.tsx";

const NewSignIns = lazy(() => language.loadNamespace("keys").then(() => import("../security/NewSignIns.tsx")));

const MovedBar = lazy(() => language.loadNamespace("keys").then(() => import("../move/MovedBar.tsx")));

const OfflineBars = lazy(() =>
    language.loadNamespace("alerts").then(() => import("../alerts/offline/OfflineBars.tsx")),
);

const RefusedMessages = lazy(() => import("./RefusedMessages.tsx"));

const TourBar = lazy(() => import("../tour/load.ts").then((file) => file.loadBar()));

export function BannerSlot() {
    const { sdk } = useClient();
    const isMoving = useStore(useMemo(() => new HasAccountData(sdk, DEPARTURE, "sealed"), [sdk]));
    const hasTour = useStore(useMemo(() => new HasAccountData(sdk, TOUR, "room"), [sdk]));
    const other = useStore(banner);
    const { notice, hold } = useNotice();
    const words = useNoticeBanner(notice);
    const unkept = useStorageBanner();
    const update = useUpdateBanner();
    const sound = useSoundBanner();
    const secondWay = useSecondWayBanner();
    const opened = useStore(useClient().storesReady);
    // The most severe first. A warning about possible loss is always added.
    const shown =
        words && unkept
            ? { ...words, text: bannerText(words.text, unkept.text) }
            : (words ?? unkept ?? sound ?? other ?? update ?? secondWay);
    // Always rendered, so that screen readers announce new content.
    return (
        <div className="slot">
            <CriticalMessages />
            <ErrorBoundary of="layer">
                <Suspense fallback={null}>{opened && <OfflineBars />}</Suspense>
            </ErrorBoundary>
            <ErrorBoundary of="layer">
                <Suspense fallback={null}>{opened && <RefusedMessages />}</Suspense>
            </ErrorBoundary>
            <div role="alert">
                <ErrorBoundary of="layer">
                    <Suspense fallback={null}>{opened && <NewSignIns />}</Suspense>
                    <Suspense fallback={null}>{isMoving && <MovedBar />}</Suspense>
                </ErrorBoundary>
            </div>
            <div role={shown?.loud ? "alert" : "status"} tabIndex={-1} data-region={shown ? "banner" : undefined}>
                {shown && (
                    <div
                        className={`bar ${shown.variant}`}
                        onMouseEnter={() => hold(true)}
                        onMouseLeave={() => hold(false)}
                        onFocus={() => hold(true)}
                        onBlur={() => hold(false)}
                    >
                        {shown.icon}
                        <span className="grow">{shown.text}</span>
                        {shown.action}
                    </div>
                )}
            </div>
            <ErrorBoundary of="layer">
                <Suspense fallback={null}>{hasTour && <TourBar />}</Suspense>
            </ErrorBoundary>
        </div>
    );
}

/** The text and action for each kind of notice. */
function useNoticeBanner(notice: Notice | null): Banner | null {
    const t = useTranslation();
    const language = useLanguage();
    const continuity = useContinuity();
    const { emergencyPhone } = useStore(organisation);
    const site = useConnectionStatus().nodes.find((node) => node.state === "here")?.site;
    if (!notice) return null;
    const time = (at: number): string => clockTime(at, language);
    switch (notice.kind) {
        case "offline":
            return {
                variant: "offline",
                loud: true,
                icon: <Unplug className="i l" aria-hidden="true" />,
                text: bannerText(
                    t("link.offline", { time: time(notice.since) }),
                    <>
                        {notice.waiting > 0 ? t("link.youCanWaiting", { count: notice.waiting }) : t("link.youCan")}{" "}
                        <Link to={{ page: "alerts", section: "folder" }} className="bar-link">
                            {t("link.folder")}
                        </Link>
                    </>,
                ),
                action: (
                    <>
                        {emergencyPhone && (
                            <a className="btn dial" href={phoneUrl(emergencyPhone)}>
                                <Phone className="i s" aria-hidden="true" /> {emergencyPhone}
                            </a>
                        )}
                        <Button onClick={() => continuity?.nodeSelector.probeNow()}>{t("link.tryNow")}</Button>
                    </>
                ),
            };
        case "site":
            return {
                variant: "offline",
                icon: <Unplug className="i l" aria-hidden="true" />,
                text: bannerText(
                    siteText(notice, site, time(notice.since), t),
                    notice.waiting > 0 ? t("link.youCanWaiting", { count: notice.waiting }) : t("link.siteCan"),
                ),
            };
        case "paused":
            return {
                variant: "soft urgent",
                icon: <CloudOff className="i" aria-hidden="true" />,
                text: t("link.paused"),
            };
        case "changed": {
            const what = t(notice.announced ? "link.moved" : "link.failover", { from: notice.from, to: notice.to });
            const lost = notice.again > 0 ? t("link.again", { count: notice.again }) : t("link.nothingLost");
            return {
                variant: "calm",
                icon: <PlugZap className="i" aria-hidden="true" />,
                text: bannerText(what, lost),
            };
        }
        case "back": {
            const what = t(notice.after === "site" ? "link.siteBack" : "link.back");
            const sent = notice.sent > 0 ? t("link.backSent", { count: notice.sent }) : "";
            return {
                variant: "soft ok",
                icon: <Check className="i" aria-hidden="true" />,
                text: bannerText(what, sent),
            };
        }
    }
}

function siteText(
    { cut }: { cut: boolean },
    site: string | undefined,
    when: string,
    t: ReturnType<typeof useTranslation>,
): string {
    if (!cut) return t("link.siteFar", { time: when });
    return site ? t("link.siteNamed", { site, time: when }) : t("link.site", { time: when });
}

/** A new version of the client, or a new node, is available after a reload. */
function useUpdateBanner(): Banner | null {
    const t = useTranslation();
    const reason = useStore(reloadReason);
    if (!reason) return null;
    return {
        variant: "calm",
        icon: <RefreshCw className="i" aria-hidden="true" />,
        text:
            reason === "update"
                ? bannerText(t("link.update"), t("link.updateText"))
                : bannerText(t("link.newNode"), t("link.newNodeText")),
        action: (
            <span className="row">
                <Button onClick={() => reloadReason.set(null)}>{t("link.later")}</Button>
                <Button onClick={() => location.reload()}>{t("shell.reload")}</Button>
            </span>
        ),
    };
}

/** The device is full: unsent messages are lost if the window is closed, and new ones may not arrive. */
function useStorageBanner(): Banner | null {
    const t = useTranslation();
    const stuck = useStore(useClient().storageFull);
    const { items } = useOutbox();
    const loose = items.some((item) => !item.persisted && (item.state === "waiting" || item.state === "sending"));
    if (!loose && !stuck) return null;
    const text = stuck ? bannerText(t("link.stuck"), t(loose ? "link.unkept" : "link.stuckText")) : t("link.unkept");
    return { variant: "soft urgent", icon: <HardDrive className="i" aria-hidden="true" />, text };
}

function bannerText(what: ReactNode, then: ReactNode): ReactNode {
    return (
        <>
            <b>{what}</b> {then}
        </>
    );
}
