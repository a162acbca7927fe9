/** The audit log: who did what, and when. */
import { Bot, SquareTerminal } from "lucide-react";
import { useState } from "react";
import { serverNow } from "../../../client/serverTime.ts";
import type { AuditEntry } from "../../../client/admin/admin.ts";
import {
    auditArea,
    auditDetails,
    auditName,
    periodStart,
    targetsGroup,
    targetsRoom,
    type Period,
} from "../../../model/admin/audit.ts";
import { formatLifetime } from "../../../model/messageLifetime.ts";
import { formatCount, formatDateTime, groupedHash } from "../../../model/admin/format.ts";
import { EmptyState } from "../../../design/Empty.tsx";
import { useClient } from "../../ClientContext.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Page, SearchBox } from "../parts/PageLayout.tsx";
import { List } from "../parts/List.tsx";
import { Table } from "../parts/Table.tsx";
import { useDebounced, usePagedList } from "../parts/useAdminApi.ts";
import { PersonCell } from "../parts/PersonCell.tsx";
import { AREAS, AUDIT_LABELS, DETAIL_LABELS } from "./auditLabels.ts";
import { AuditVerification } from "./AuditVerification.tsx";
import { useTargetNames } from "./useTargetNames.ts";

/** Completes `anna` to `@anna:<this server>`. */
function toUserId(text: string, own: string): string | undefined {
    const plain = text.trim();
    if (plain === "" || /^[@!#$]/.test(plain) || !/^[a-z0-9._=\-/+]+$/.test(plain)) return plain || undefined;
    return `@${plain}${own.slice(own.indexOf(":"))}`;
}

export function AuditPage({ back }: { back?: "records" }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const [actor, setActor] = useState("");
    const [target, setTarget] = useState("");
    const [area, setArea] = useState("");
    const [span, setSpan] = useState<Period>("all");
    const [open, setOpen] = useState<string | null>(null);
    const own = client.session.userId;
    const query = {
        actor: toUserId(useDebounced(actor), own),
        target: toUserId(useDebounced(target), own),
        area: area || undefined,
    };
    const { of, list } = usePagedList<AuditEntry>(JSON.stringify([query, span]), (admin, from) =>
        admin.call("get", "/audit", { query: { ...query, since_ms: periodStart(span, serverNow()), from } }),
    );
    const targetName = useTargetNames(list.rows);
    const columns = [
        { head: t("audit.what"), cell: (one: AuditEntry) => <EntryText entry={one} /> },
        {
            head: t("audit.time"),
            cell: (one: AuditEntry) => <time className="nowrap">{formatDateTime(one.at_ms, language, true)}</time>,
        },
        { head: t("audit.who"), cell: (one: AuditEntry) => <Actor entry={one} /> },
        {
            head: t("audit.toWhom"),
            named: true,
            cell: (one: AuditEntry) =>
                one.target?.startsWith("@") ? (
                    <PersonCell id={one.target} />
                ) : (
                    one.target && <bdi className="target">{targetName(one)}</bdi>
                ),
        },
        {
            head: t("audit.node"),
            named: true,
            figure: true,
            cell: (one: AuditEntry) => formatCount(one.node, language),
        },
    ];
    return (
        <Page back={back} title={t("admin.audit")} state={t("audit.about")}>
            <AuditVerification />
            <div className="row wrap adm-filters">
                <SearchBox label={t("audit.searchActor")} value={actor} onChange={setActor} />
                <SearchBox label={t("audit.searchTarget")} value={target} onChange={setTarget} />
                <select
                    className="in adm-select"
                    aria-label={t("audit.area")}
                    value={area}
                    onChange={(event) => setArea(event.target.value)}
                >
                    <option value="">{t("audit.areaAll")}</option>
                    {AREAS.map(({ value, words }) => (
                        <option key={value} value={value}>
                            {t(words)}
                        </option>
                    ))}
                </select>
                <select
                    className="in adm-select"
                    aria-label={t("audit.span")}
                    value={span}
                    onChange={(event) => setSpan(event.target.value as Period)}
                >
                    <option value="all">{t("audit.spanAll")}</option>
                    <option value="day">{t("audit.spanDay")}</option>
                    <option value="week">{t("audit.spanWeek")}</option>
                    <option value="month">{t("audit.spanMonth")}</option>
                </select>
            </div>
            <List list={list} of={of} empty={<EmptyState title={t("audit.none")}>{t("audit.noneText")}</EmptyState>}>
                <Table
                    label={t("admin.audit")}
                    rows={list.rows}
                    columns={columns}
                    keyOf={(one) => String(one.entry)}
                    open={open}
                    onOpen={(one) => setOpen(open === String(one.entry) ? null : String(one.entry))}
                    below={(one) => <EntryDetails entry={one} />}
                />
            </List>
        </Page>
    );
}

function EntryText({ entry }: { entry: AuditEntry }) {
    const t = useTranslation();
    const words = AUDIT_LABELS[auditName(entry)];
    return (
        <span>
            <span className="b">
                {words ? t(words) : t("audit.other", { area: auditArea(entry.action), action: entry.action })}
            </span>
            {entry.refused && <span className="tag urgent refused">{t("audit.refused")}</span>}
        </span>
    );
}

function Actor({ entry }: { entry: AuditEntry }) {
    const t = useTranslation();
    if (entry.actor) return <PersonCell id={entry.actor} />;
    if (entry.via === "server") return <span className="row who">{t("audit.detailServer")}</span>;
    const script = entry.via === "script";
    const directory = entry.via === "directory";
    const other = entry.via === "server" ? "adminUpgrade.auditServer" : "audit.commandLine";
    const Icon = script || directory || entry.via === "server" ? Bot : SquareTerminal;
    return (
        <span className="row who">
            <Icon className="i" aria-hidden="true" />
            {t(directory ? "adminDirectory.title" : script ? "audit.script" : other)}
        </span>
    );
}

function EntryDetails({ entry }: { entry: AuditEntry }) {
    const t = useTranslation();
    const language = useLanguage();
    const detailText = (name: string, value: string | number | boolean | null): string => {
        if (typeof value === "boolean") return t(value ? "admin.yes" : "admin.no");
        if (value === null || value === "") return t("admin.nothing");
        if (name.startsWith("message_lifetime") && typeof value === "number") return formatLifetime(value, language);
        if (name.endsWith("_ms") && typeof value === "number") return formatDateTime(value, language);
        return typeof value === "number" ? formatCount(value, language) : value;
    };
    return (
        <dl className="kv audit-more">
            <dt>{t("audit.entry")}</dt>
            <dd className="mono">{formatCount(entry.entry, language)}</dd>
            {(targetsGroup(entry) || targetsRoom(entry)) && (
                <>
                    <dt>{t(targetsRoom(entry) ? "audit.roomId" : "audit.groupId")}</dt>
                    <dd className="mono">{entry.target}</dd>
                </>
            )}
            {entry.target?.startsWith("@") && (
                <>
                    <dt>{t("audit.toWhom")}</dt>
                    <dd className="mono">{entry.target}</dd>
                </>
            )}
            {entry.reason && (
                <>
                    <dt>{t("admin.reason")}</dt>
                    <dd>
                        <bdi>{entry.reason}</bdi>
                    </dd>
                </>
            )}
            {auditDetails(entry).map(({ name, value }) => [
                <dt key={`${name} head`}>{DETAIL_LABELS[name] ? t(DETAIL_LABELS[name]) : name}</dt>,
                <dd key={name}>
                    <bdi>{detailText(name, value)}</bdi>
                </dd>,
            ])}
            {entry.refused && (
                <>
                    <dt>{t("audit.refused")}</dt>
                    <dd>{t("audit.refusedText", { code: entry.refused })}</dd>
                </>
            )}
            {entry.device && (
                <>
                    <dt>{t("audit.device")}</dt>
                    <dd className="mono">{entry.device}</dd>
                </>
            )}
            <dt>{t("audit.hash")}</dt>
            <dd className="mono hash">{groupedHash(entry.hash)}</dd>
        </dl>
    );
}
