/** The page "Move in": what can be imported, the commands for it, and the reports of earlier imports. */
import { useState } from "react";
import type { AuditEntry } from "../../../client/admin/admin.ts";
import { Segmented } from "../../../design/Segmented.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { importCommand, importReport, SYSTEMS, type System, systemName } from "../../../model/admin/migration.ts";
import { dateAndTime } from "../../../model/time.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { CopyField } from "../parts/CopyField.tsx";
import { List } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { type Column, Table } from "../parts/Table.tsx";
import { usePagedList } from "../parts/useAdminApi.ts";
import "./migration.css";

const TEXTS: Record<System, readonly [comes: TranslationKey, stays: TranslationKey, prepare: TranslationKey]> = {
    slack: ["adminMoveIn.chatComes", "adminMoveIn.chatStays", "adminMoveIn.slackPrepare"],
    mattermost: ["adminMoveIn.chatComes", "adminMoveIn.chatStays", "adminMoveIn.mattermostPrepare"],
    synapse: ["adminMoveIn.matrixComes", "adminMoveIn.synapseStays", "adminMoveIn.synapsePrepare"],
    alphorn: ["adminMoveIn.matrixComes", "adminMoveIn.alphornStays", "adminMoveIn.alphornPrepare"],
};

export function MoveInPage() {
    const t = useTranslation();
    const [system, setSystem] = useState<System>("slack");
    const [comes, stays, prepare] = TEXTS[system];
    const options = SYSTEMS.map((value) => ({ value, label: systemName(value) }));
    return (
        <Page title={t("adminMoveIn.title")} state={t("adminMoveIn.about")}>
            <div className="move-in stack">
                <div>
                    <Segmented label={t("adminMoveIn.source")} value={system} options={options} onChange={setSystem} />
                </div>
                <p>
                    <b>{t("adminMoveIn.comes")}</b> {t(comes)}
                </p>
                <p>
                    <b>{t("adminMoveIn.stays")}</b> {t(stays)}
                </p>
                <ol>
                    <li>{t(prepare)}</li>
                    {(system === "slack" || system === "mattermost") && <li>{t("adminMoveIn.people")}</li>}
                    <li>
                        {t("adminMoveIn.rehearse")}
                        <CopyField label={t("adminMoveIn.rehearsal")} text={`${importCommand(system)} --rehearse`} />
                    </li>
                    <li>
                        {t(system === "synapse" ? "adminMoveIn.runSynapse" : "adminMoveIn.run")}
                        <CopyField label={t("adminMoveIn.import")} text={importCommand(system)} />
                    </li>
                </ol>
                <h2>{t("adminMoveIn.earlier")}</h2>
                <EarlierImports />
            </div>
        </Page>
    );
}

function EarlierImports() {
    const t = useTranslation();
    const language = useLanguage();
    const [open, setOpen] = useState<string | null>(null);
    const { of, list } = usePagedList<AuditEntry>("", (admin, from) =>
        admin.call("get", "/audit", { query: { action: "server.import", from } }),
    );
    const columns: Column<AuditEntry>[] = [
        { head: t("adminMoveIn.source"), cell: (one) => <b>{systemName(one.target ?? "")}</b> },
        { head: t("adminMoveIn.time"), cell: (one) => dateAndTime(one.at_ms, language) },
        {
            head: t("adminMoveIn.result"),
            cell: (one) =>
                one.details.complete === true ? (
                    <span className="tag ok">{t("adminMoveIn.complete")}</span>
                ) : (
                    <span className="tag urgent">{t("adminMoveIn.interrupted")}</span>
                ),
        },
    ];
    return (
        <List list={list} of={of} empty={<p className="hint">{t("adminMoveIn.none")}</p>}>
            <Table
                label={t("adminMoveIn.earlier")}
                rows={list.rows}
                columns={columns}
                keyOf={(one) => String(one.entry)}
                open={open}
                onOpen={(one) => setOpen(open === String(one.entry) ? null : String(one.entry))}
                below={(one) => <Report entry={one} />}
            />
        </List>
    );
}

/** The server writes reports in English, as on the command line. */
function Report({ entry }: { entry: AuditEntry }) {
    const t = useTranslation();
    const numbers = new Intl.NumberFormat(useLanguage());
    const { counts, notes } = importReport(entry.details);
    return (
        <div className="stack">
            <h3>{t("adminMoveIn.added")}</h3>
            <ul lang="en">
                {counts.map(([what, count]) => (
                    <li key={what}>
                        {what}: <b>{numbers.format(count)}</b>
                    </li>
                ))}
            </ul>
            {notes.length > 0 && <h3>{t("adminMoveIn.notes")}</h3>}
            {notes.map(({ text, count, examples }) => (
                <details key={text} lang="en">
                    <summary>
                        {text}: <b>{numbers.format(count)}</b>
                    </summary>
                    <ul>
                        {examples.map((example) => (
                            <li key={example}>
                                <bdi>{example}</bdi>
                            </li>
                        ))}
                    </ul>
                </details>
            ))}
        </div>
    );
}
