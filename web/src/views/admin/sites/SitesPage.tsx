/** The other sites: whether they respond, what waits for them, and rooms that differed. */
import { useState } from "react";
import { fetchFederationStatus, type FederationStatus, type SiteStatus } from "../../../client/admin/sites.ts";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { formatLabels } from "../../../model/sites.ts";
import { localeOf } from "../../../model/time.ts";
import { Button } from "../../../design/Button.tsx";
import { useClient } from "../../ClientContext.ts";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { Differences, RepairDialog } from "./Differences.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import "./sitesPage.css";

const REFRESH_MS = 3000;
/** The server logs a warning from the same difference. */
const SKEW_MS_MAX = 30_000;
const MODES = { sites: "adminSites.modeSites", list: "adminSites.modeList", open: "adminSites.modeOpen" } as const;

const hasWrongClock = (site: SiteStatus): boolean => Math.abs(site.clock_skew_ms ?? 0) > SKEW_MS_MAX;

export function SitesPage() {
    const t = useTranslation();
    const client = useClient();
    const { value, failure, load } = useServerData(
        adminApiOf,
        ["federation"],
        () => fetchFederationStatus(client),
        REFRESH_MS,
    );
    const [repairing, setRepairing] = useState<string | null>(null);
    return (
        <Page
            title={t("adminSites.title")}
            state={t(value?.mode ? MODES[value.mode] : "adminSites.about")}
            step={value?.mode && <Button onClick={() => setRepairing("")}>{t("adminSites.repairRoom")}</Button>}
        >
            {failure && <ErrorLine error={errorMessage(failure)} />}
            {!value && !failure && <Skeleton />}
            {value && value.sites.length === 0 && <Instructions isEnabled={!!value.mode} />}
            {value && value.sites.length > 0 && (
                <>
                    <Summary status={value} />
                    <div className="site-cards">
                        {value.sites.map((site) => (
                            <SiteCard key={site.server} site={site} />
                        ))}
                    </div>
                    <Differences sites={value.sites} onRepair={setRepairing} />
                </>
            )}
            {repairing !== null && (
                <RepairDialog roomId={repairing} onDone={() => void load()} onClose={() => setRepairing(null)} />
            )}
        </Page>
    );
}

function Instructions({ isEnabled }: { isEnabled: boolean }) {
    const t = useTranslation();
    const steps = [
        [
            "adminSites.stepCertificates",
            "alphorn federation authority ./sites\nalphorn federation certificate ./sites NAME",
        ],
        ["adminSites.stepEnable", "[federation]\nenabled = true"],
        ["adminSites.stepEntries", "alphorn federation entry"],
        ["adminSites.stepCheck", "alphorn federation check"],
    ] as const;
    return (
        <>
            <StatusSummary
                tone="calm"
                title={t(isEnabled ? "adminSites.none" : "adminSites.off")}
                text={t("adminSites.offText")}
            />
            <section className="card site-card">
                <h2>{t("adminSites.connect")}</h2>
                <ol className="site-steps">
                    {steps.map(([text, command]) => (
                        <li key={text}>
                            {t(text)}
                            <pre className="mono sm">{command}</pre>
                        </li>
                    ))}
                </ol>
            </section>
        </>
    );
}

function Summary({ status: { own, sites } }: { status: FederationStatus }) {
    const t = useTranslation();
    const language = useLanguage();
    const about = (some: SiteStatus[]) => ({
        count: some.length,
        names: new Intl.ListFormat(language).format(some.map((site) => site.name)),
    });
    const [cutOff, skewed] = [sites.filter((site) => site.unreachable_since), sites.filter(hasWrongClock)];
    if (cutOff.length > 0)
        return (
            <StatusSummary tone="urgent" title={t("adminSites.cut", about(cutOff))} text={t("adminSites.cutText")} />
        );
    if (skewed.length > 0)
        return (
            <StatusSummary tone="urgent" title={t("adminSites.skew", about(skewed))} text={t("adminSites.skewText")} />
        );
    const text = t("adminSites.own", { name: own.name, labels: formatLabels(own.labels) || "—" });
    if (sites.some((site) => !site.last_response_at))
        return <StatusSummary tone="calm" title={t("adminSites.checking")} text={text} />;
    return <StatusSummary tone="ok" title={t("adminSites.allConnected")} text={text} />;
}

function SiteCard({ site }: { site: SiteStatus }) {
    const t = useTranslation();
    const language = useLanguage();
    const time = (at: number | null | undefined): string | null => (at ? formatDateTime(at, language, true) : null);
    const seconds = new Intl.NumberFormat(localeOf(language), {
        style: "unit",
        unit: "second",
        signDisplay: "exceptZero",
        maximumFractionDigits: 1,
    });
    const { events, oldest_at: oldest } = site.backlog;
    const facts = [
        ["adminSites.cutSince", time(site.unreachable_since)],
        ["adminSites.lastError", site.last_error],
        ["adminSites.lastResponse", time(site.last_response_at) ?? "—"],
        ["adminSites.waiting", formatCount(events, language)],
        ["adminSites.oldest", time(oldest)],
        ["adminSites.clock", typeof site.clock_skew_ms === "number" ? seconds.format(site.clock_skew_ms / 1000) : "—"],
        ["adminSites.labels", formatLabels(site.labels) || "—"],
    ] as const;
    return (
        <section
            className={site.unreachable_since ? "card site-card cut-off" : "card site-card"}
            aria-label={site.name}
        >
            <div>
                <div className="row wrap">
                    <h2 className="grow">{site.name}</h2>
                    {site.unreachable_since ? (
                        <span className="tag urgent">{t("sites.cutOff")}</span>
                    ) : (
                        site.last_response_at && <span className="tag ok">{t("adminSites.connected")}</span>
                    )}
                    {hasWrongClock(site) && <span className="tag urgent">{t("adminSites.wrongClock")}</span>}
                    {site.slow && <span className="tag">{t("adminSites.slow")}</span>}
                    {!site.mutual_tls && <span className="tag">{t("adminSites.withoutCertificate")}</span>}
                </div>
                <p className="mono sm muted">{site.server}</p>
            </div>
            <dl className="sm">
                {facts
                    .filter(([, value]) => value)
                    .map(([name, value]) => (
                        <div key={name}>
                            <dt className="muted">{t(name)}</dt>
                            <dd>{value}</dd>
                        </div>
                    ))}
            </dl>
        </section>
    );
}
