/** The items of all audiences, for those who publish them. */
import { useState } from "react";
import type { PublishedItem } from "../../../client/folder/folderStore.ts";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { formatSize } from "../../../model/files.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";
import { useChoices } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { ConfirmButton } from "../../parts/controls.tsx";
import { coverageTitle, FolderCoverage } from "../../parts/FolderCoverage.tsx";
import { Page } from "../../parts/Page.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ItemFacts } from "./ItemContent.tsx";
import { ItemDialog } from "./ItemDialog.tsx";
import { useFolder } from "./useFolder.ts";

const COVERAGE_REFRESH_MS = 15_000;

export function PublishPage() {
    const t = useTranslation();
    const language = useLanguage();
    const { updater } = useFolder();
    const { value, error } = useServerData(alertsApiOf, ["folder items"], (api) => api.folderItems());
    const choices = useChoices().value;
    const coverage = useServerData(
        alertsApiOf,
        ["folder coverage"],
        (api) => api.folderCoverage(),
        COVERAGE_REFRESH_MS,
    ).value;
    const [editing, setEditing] = useState<Partial<PublishedItem> | null>(null);

    const items = value?.items.toSorted((one, other) => one.item.title.localeCompare(other.item.title)) ?? [];
    const usedBytes = items.reduce((sum, one) => sum + one.size_bytes, 0);
    const freeBytes = (value?.size_bytes_max ?? 0) - usedBytes;

    const audienceOf = ({ item }: PublishedItem): string[] =>
        item.audience.map((target) => {
            if (target.kind === "everybody") return t("alerts.everybody");
            if (target.kind !== "group") return target.id;
            return choices?.groups.find(({ id }) => id === target.id)?.name ?? t("alerts.group");
        });

    return (
        <Page
            title={t("folder.manage")}
            backSection="folder"
            subtitle={
                value && <p className="sm muted">{t("folder.free", { size: formatSize(freeBytes, language) })}</p>
            }
            actions={
                value && (
                    <Button variant="primary" onClick={() => setEditing({})}>
                        {t("folder.newItem")}
                    </Button>
                )
            }
        >
            <ErrorLine error={error} />
            {coverage && (
                <div className="al-note info al-narrow">
                    <b>{coverageTitle(coverage, t)}</b>
                    <FolderCoverage {...coverage} />
                </div>
            )}
            {items.map((one) => (
                <article key={one.id} className="card al-box al-narrow folder-item" aria-label={one.item.title}>
                    <div>
                        <h2>
                            <Name of={one.item.title} />
                        </h2>
                        <ItemFacts {...one} />
                    </div>
                    <div className="row wrap">
                        <Name of={audienceOf(one).join(", ")} className="grow" />
                        <Button size="small" onClick={() => setEditing(one)}>
                            {t("folder.edit")}
                        </Button>
                        <ConfirmButton
                            label={t("folder.withdraw")}
                            submit={(api) => api.withdrawFolderItem(one.id).then(() => updater.schedule(0))}
                        >
                            <Name of={one.item.title} className="b" />
                            <p>{t("folder.withdrawText")}</p>
                        </ConfirmButton>
                    </div>
                </article>
            ))}
            {editing && (
                <ItemDialog
                    before={editing}
                    choices={choices}
                    freeBytes={freeBytes + (editing.size_bytes ?? 0)}
                    onClose={() => setEditing(null)}
                />
            )}
        </Page>
    );
}
