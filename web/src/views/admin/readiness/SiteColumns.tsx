/** How ready each site of the organisation is. The figures of the others are from their copies. */
import type { Schemas } from "../../../client/alerts/api.ts";
import { Name } from "../../../design/Name.tsx";
import { useStore } from "../../../design/useStore.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { dateAndTime } from "../../../model/time.ts";
import { useClient } from "../../ClientContext.ts";
import { useCopiedSites } from "../../data/useCopiedSites.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Rehearse } from "./Rehearsal.tsx";

type Summary = Schemas["ReadinessSummary"];

const COUNTS = [
    ["people", "adminReadiness.sitePeople"],
    ["signed_in", "adminReadiness.siteSignedIn"],
    ["ringing", "adminReadiness.siteRinging"],
    ["ringing_without_internet", "adminReadiness.siteRingingOffline"],
    ["senders", "adminReadiness.siteSenders"],
    ["gaps", "adminReadiness.siteGaps"],
] as const satisfies readonly (readonly [keyof Summary, TranslationKey])[];

export function SiteColumns({ own, reload }: { own: Schemas["Readiness"]; reload: () => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const here = useStore(useClient().sites)?.own;
    const others = useCopiedSites();
    if (!here || others.length === 0) return null;

    const summary: Summary = {
        ...own,
        senders: own.senders.length,
        gaps: own.gaps.length,
        tested_at: own.last_test?.sent_at ?? null,
    };
    const sites = [{ ...here, readiness: summary, copied_at: null }, ...others];
    const time = (at?: number | null): string => (at ? dateAndTime(at, language) : "—");
    const row = (label: TranslationKey, cell: (site: (typeof sites)[number]) => string | number | undefined) => (
        <tr key={label}>
            <th scope="row">{t(label)}</th>
            {sites.map((site) => (
                <td key={site.server}>{cell(site) ?? "—"}</td>
            ))}
        </tr>
    );

    return (
        <section className="readiness-sites">
            <h2>{t("adminReadiness.allSites")}</h2>
            <div className="card">
                <table className="sm">
                    <thead>
                        <tr>
                            <td />
                            {sites.map(({ server, name }) => (
                                <th key={server} scope="col">
                                    <Name of={name} />
                                </th>
                            ))}
                        </tr>
                    </thead>
                    <tbody>
                        {COUNTS.map(([field, label]) => row(label, (site) => site.readiness?.[field]))}
                        {row("adminReadiness.siteTested", (site) => time(site.readiness?.tested_at))}
                        {row("adminReadiness.siteCopied", (site) => time(site.copied_at))}
                        <tr>
                            <td colSpan={2} />
                            {others.map((site) => (
                                <td key={site.server}>
                                    <Rehearse cutOff={site} onDone={reload} />
                                </td>
                            ))}
                        </tr>
                    </tbody>
                </table>
            </div>
        </section>
    );
}
