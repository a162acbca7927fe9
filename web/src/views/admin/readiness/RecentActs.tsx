/** The latest entries of the audit log. */
import type { AuditEntry } from "../../../client/admin/admin.ts";
import { auditName } from "../../../model/admin/audit.ts";
import { formatDateTime } from "../../../model/admin/format.ts";
import { Link } from "../../Link.tsx";
import { PersonName } from "../../parts/controls.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { AUDIT_LABELS } from "../audit/auditLabels.ts";
import { useTargetNames } from "../audit/useTargetNames.ts";

export function RecentActs({ acts }: { acts: AuditEntry[] }) {
    const t = useTranslation();
    const language = useLanguage();
    const targetName = useTargetNames(acts);

    // A target without a name is left to the audit log.
    const target = (entry: AuditEntry) => {
        if (entry.target?.startsWith("@")) return <PersonName id={entry.target} />;
        return targetName(entry) !== entry.target && <bdi>{targetName(entry)}</bdi>;
    };

    return (
        <details className="fold">
            <summary>{t("adminNodes.recent")}</summary>
            <div className="card recent">
                <ul>
                    {acts.map((entry) => {
                        const words = AUDIT_LABELS[auditName(entry)];
                        return (
                            <li key={entry.entry} className="row">
                                <span className="grow">
                                    <b>{words ? t(words) : entry.action}</b>{" "}
                                    <span className="dim">{target(entry)}</span>
                                </span>
                                <time className="sm dim nowrap">{formatDateTime(entry.at_ms, language)}</time>
                            </li>
                        );
                    })}
                </ul>
                <Link to={{ page: "admin", section: "audit" }}>{t("adminNodes.wholeLog")}</Link>
            </div>
        </details>
    );
}
