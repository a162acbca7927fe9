/** The disk usage of the node that answers. */
import { formatBytes, formatCount } from "../../../model/admin/format.ts";
import { isDiskNearlyFull, diskUsage } from "../../../model/admin/serverHealth.ts";
import { errorMessage } from "../../errorMessage.ts";
import { Link } from "../../Link.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAdministrator } from "../../shell/useAdministrator.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Page } from "../parts/PageLayout.tsx";
import { Skeleton } from "../parts/List.tsx";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

export function StoragePage() {
    const t = useTranslation();
    const language = useLanguage();
    const isAdministrator = useAdministrator();
    const { value, failure } = useServerData(adminApiOf, ["storage"], (admin) => admin.call("get", "/storage"), 30_000);
    if (!value) {
        return (
            <Page title={t("admin.storage")} state={t("adminNodes.storageAbout")}>
                {failure ? <ErrorLine error={errorMessage(failure)} /> : <Skeleton />}
            </Page>
        );
    }
    const full = diskUsage(value);
    const tight = isDiskNearlyFull(value);
    const free = value.free_bytes === null ? null : formatBytes(value.free_bytes, language);
    const figures = [
        [t("adminNodes.database"), formatBytes(value.database_bytes, language)],
        [t("adminNodes.records"), formatCount(value.records, language)],
        [t("adminNodes.filesKept"), formatCount(value.media_files, language)],
        [t("adminNodes.filesSize"), formatBytes(value.media_bytes, language)],
    ] as const;
    return (
        <Page title={t("admin.storage")} state={t("adminNodes.storageAbout")}>
            <StatusSummary
                tone={tight ? "urgent" : full === null ? "calm" : "ok"}
                title={
                    tight
                        ? t("adminNodes.diskTight", { free: free ?? "" })
                        : full === null
                          ? t("adminNodes.diskUnknown")
                          : t("adminNodes.diskGood", { free: free ?? "" })
                }
                text={t(tight ? "adminNodes.diskTightText" : "adminNodes.diskText")}
                step={
                    isAdministrator && (
                        <Link to={{ page: "admin", section: "media" }} className="btn sml">
                            {t("adminNodes.whoKeeps")}
                        </Link>
                    )
                }
            />
            {full !== null && value.total_bytes !== null && (
                <div className="card disk">
                    <h2>{t("adminNodes.disk")}</h2>
                    <progress
                        className={tight ? "meter urgent" : "meter"}
                        value={full}
                        aria-label={t("adminNodes.disk")}
                    />
                    <p className="sm muted">
                        {t("adminNodes.diskFree", {
                            free: free ?? "",
                            total: formatBytes(value.total_bytes, language),
                        })}
                    </p>
                </div>
            )}
            <dl className="figures">
                {figures.map(([name, figure]) => (
                    <div key={name} className="card">
                        <dt className="sm muted">{name}</dt>
                        <dd>{figure}</dd>
                    </div>
                ))}
            </dl>
        </Page>
    );
}
