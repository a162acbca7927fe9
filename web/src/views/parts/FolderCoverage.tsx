/** Who could open the emergency folder without a server. */
import type { Schemas } from "../../client/alerts/api.ts";
import { Name } from "../../design/Name.tsx";
import type { Translate } from "../../i18n/i18n.ts";
import { useTranslation } from "../useTranslation.ts";

type Coverage = Schemas["FolderCoverage"];

export function coverageTitle({ items, people, people_covered }: Coverage, t: Translate): string {
    return items === 0 ? t("folder.nothingPublished") : t("folder.coverage", { covered: people_covered, people });
}

export function FolderCoverage(coverage: Coverage) {
    const t = useTranslation();
    const { items, incomplete, uncovered, devices_without_certificate: untrusting, devices_unable: unable } = coverage;
    const unnamed = coverage.people - coverage.people_covered - uncovered.length;

    return (
        <>
            <p>
                {items === 0
                    ? t("folder.about")
                    : t("folder.devices", { current: coverage.devices_current, outdated: coverage.devices_outdated })}
            </p>
            {untrusting > 0 && (
                <p>
                    <a href="/certificate">{t("folder.withoutCertificate", { count: untrusting })}</a>
                </p>
            )}
            {unable > 0 && <p>{t("folder.unable", { count: unable })}</p>}
            {incomplete.length > 0 && (
                <p className="ct critical">
                    {t("folder.incomplete")} <Name of={incomplete.join(", ")} />
                </p>
            )}
            {items > 0 && uncovered.length > 0 && (
                <details>
                    <summary>{t("folder.uncovered")}</summary>
                    {uncovered.map(({ user_id, name }) => (
                        <p key={user_id}>
                            <Name of={name} />
                        </p>
                    ))}
                    {unnamed > 0 && <p>+{unnamed}</p>}
                </details>
            )}
        </>
    );
}
