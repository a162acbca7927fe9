/** The evidence of a quarter: what was measured, what a named person declared, and what nobody checked. */
import { Fragment, useState } from "react";
import type { Schemas } from "../../../client/evidence/api.ts";
import { serverNow } from "../../../client/serverTime.ts";
import { Button } from "../../../design/Button.tsx";
import { formatCount, formatDateTime, formatSeconds, formatShare } from "../../../model/admin/format.ts";
import { saveFile } from "../../admin/import/saveFile.ts";
import { Page } from "../../parts/Page.tsx";
import { FormDialog, PersonName, Select } from "../../parts/controls.tsx";
import { TextArea } from "../../parts/TextArea.tsx";
import { SecretField } from "../../parts/SecretField.tsx";
import { useAlertAction, alertsApiOf } from "../../data/useAlerts.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { BASES, FRAMEWORKS, STATEMENTS, VALUES } from "./labels.ts";
import { useEvidence } from "../../data/useEvidence.ts";
import { useServerData } from "../../data/useServerData.ts";
import "./evidence.css";

type Line = Schemas["Line"];

const FORMATS = { html: "text/html", json: "application/json" } as const;
const QUARTERS_SHOWN = 12;

/** The current quarter and the earlier ones, in UTC. */
function recentQuarters(): string[] {
    const now = new Date(serverNow());
    const current = now.getUTCFullYear() * 4 + Math.floor(now.getUTCMonth() / 3);
    return Array.from({ length: QUARTERS_SHOWN }, (_, back) => current - back).map(
        (index) => `${Math.floor(index / 4)}-${(index % 4) + 1}`,
    );
}

function formatValue(name: string, value: number, language: string): string {
    if (name === "available_millipercent") return formatShare(value / 100_000, language);
    if (/_(at|until)_ms$/.test(name)) return formatDateTime(value, language);
    return name.endsWith("_ms") ? formatSeconds(Math.ceil(value / 1000), language) : formatCount(value, language);
}

export function EvidencePage({ canDeclare }: { canDeclare: boolean }) {
    const t = useTranslation();
    const api = useEvidence();
    const action = useAlertAction();
    const [quarters] = useState(recentQuarters);
    const [quarter, setQuarter] = useState(quarters[0]!);
    const [framework, setFramework] = useState<Schemas["Framework"] | null>(null);
    const [command, setCommand] = useState<string | null>(null);
    const { value, error } = useServerData(alertsApiOf, ["evidence", quarter, framework], () =>
        api.report(quarter, framework),
    );
    const download = (format: Schemas["Format"]) => async (): Promise<void> => {
        const [{ file, key }, name] = [await api.export(quarter, framework, format), `evidence-${quarter}.${format}`];
        saveFile(name, file, FORMATS[format]);
        setCommand(`alphorn evidence verify ${name} --key ${key}`);
    };
    return (
        <Page
            back="records"
            title={t("evidence.title")}
            actions={(["html", "json"] as const).map((format) => (
                <Button key={format} onClick={() => action.run(download(format))}>
                    {t("evidence.download", { format: format.toUpperCase() })}
                </Button>
            ))}
        >
            <p className="muted al-narrow">{t("evidence.hint")}</p>
            <div className="row wrap">
                <Select
                    label={t("evidence.quarter")}
                    value={quarter}
                    options={quarters.map((one) => [one, one] as const)}
                    onChange={setQuarter}
                />
                <Select<Schemas["Framework"] | null>
                    label={t("evidence.framework")}
                    value={framework}
                    options={[[null, t("evidence.noFramework")], ...FRAMEWORKS]}
                    onChange={setFramework}
                />
            </div>
            {value?.mapped_on && <p className="sm muted">{t("evidence.mappedOn", { date: value.mapped_on })}</p>}
            {command && <SecretField label={t("evidence.verify")} value={command} />}
            {action.error && <ErrorText text={action.error} />}
            <ErrorLine error={error} />
            <div className="evidence-lines">
                {value?.lines.map((line) => (
                    <LineCard
                        key={`${line.id} ${line.watcher}`}
                        line={line}
                        quarter={quarter}
                        canDeclare={canDeclare}
                    />
                ))}
            </div>
        </Page>
    );
}

function LineCard({ line, quarter, canDeclare }: { line: Line; quarter: string; canDeclare: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const [declaring, setDeclaring] = useState(false);
    const label = STATEMENTS[line.id];
    const statement = label ? t(label) : line.statement;
    const [basis, tone] = BASES[line.basis];
    return (
        <section className="card al-box" aria-label={statement}>
            <h2>{statement}</h2>
            <p className="row wrap">
                <span className={`tag ${tone}`}>{t(basis)}</span>
                {line.watcher && <span className="tag">{t("evidence.watcher", { name: line.watcher })}</span>}
                {line.watcher && line.people.length > 0 && (
                    <span className="sm muted">{t("evidence.watcherSetUp")}</span>
                )}
                {line.people.map((id) => (
                    <span key={id} className="tag" title={id}>
                        <PersonName id={id} />
                    </span>
                ))}
            </p>
            {line.is_declarable && line.basis === "declared" && (
                <p className="al-text" dir="auto">
                    <span className="lines">{line.figure}</span>
                </p>
            )}
            {line.is_incomplete && <p className="al-note urgent">{t("evidence.incomplete")}</p>}
            <dl className="kv">
                {VALUES.filter(([name]) => name in line.values).map(([name, label]) => (
                    <Fragment key={name}>
                        <dt>{t(label)}</dt>
                        <dd>{formatValue(name, line.values[name]!, language)}</dd>
                    </Fragment>
                ))}
                {line.articles && <dt>{t("evidence.articles")}</dt>}
                {line.articles && <dd>{line.articles}</dd>}
            </dl>
            {line.is_declarable ? (
                canDeclare && (
                    <div className="row">
                        <Button size="small" onClick={() => setDeclaring(true)}>
                            {t("evidence.declare")}
                        </Button>
                    </div>
                )
            ) : (
                <details className="sm muted">
                    <summary>{t("evidence.source")}</summary>
                    <p lang="en">{[line.source, ...line.records].join("; ")}</p>
                </details>
            )}
            {declaring && (
                <DeclareDialog
                    line={line}
                    quarter={quarter}
                    statement={statement}
                    onClose={() => setDeclaring(false)}
                />
            )}
        </section>
    );
}

function DeclareDialog(props: { line: Line; quarter: string; statement: string; onClose: () => void }) {
    const { line, quarter, statement, onClose } = props;
    const t = useTranslation();
    const api = useEvidence();
    const [text, setText] = useState(line.basis === "declared" ? line.figure : "");
    const submit = () => api.declare(quarter, line.id, text);
    return (
        <FormDialog title={t("evidence.declare")} label={t("alerts.save")} submit={submit} onClose={onClose}>
            <b>{statement}</b>
            <TextArea label={t("evidence.declaration")} value={text} optional onChange={setText} />
            <p className="hint">{t("evidence.declarationHint")}</p>
        </FormDialog>
    );
}
