/** The calls on each node, their limits, and the addresses that firewalls have to allow. */
import type { CallNode } from "../../../client/admin/admin.ts";
import { nodeName } from "../../../model/connectionStatus.ts";
import { describeTurnUrl } from "../../../model/lineTest.ts";
import { formatRoute } from "../../../model/route.ts";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { CopyField } from "../parts/CopyField.tsx";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { Table } from "../parts/Table.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

const REFRESH_MS = 3000;

export function CallsPage() {
    const t = useTranslation();
    const { value, failure } = useServerData(adminApiOf, ["calls"], (admin) => admin.call("get", "/calls"), REFRESH_MS);
    return (
        <Page title={t("shell.calls")} state={t("adminCalls.about")}>
            {failure && <ErrorLine error={errorMessage(failure)} />}
            {!value && !failure && <Skeleton />}
            {value && <Summary nodes={value.nodes} />}
            {value && value.nodes.length > 0 && <NodeTable nodes={value.nodes} />}
            <div className="card adm-line-test">
                <h2>{t("adminCalls.test")}</h2>
                <p className="muted">{t("adminCalls.testWhy")}</p>
                <CopyField
                    label={t("adminCalls.test")}
                    text={location.origin + formatRoute({ page: "calls", test: true })}
                />
            </div>
        </Page>
    );
}

function Summary({ nodes }: { nodes: readonly CallNode[] }) {
    const t = useTranslation();
    if (nodes.length === 0)
        return <StatusSummary tone="urgent" title={t("adminCalls.off")} text={t("adminCalls.offWhy")} />;
    if (nodes.some((node) => node.connected_nodes < nodes.length - 1))
        return <StatusSummary tone="critical" title={t("adminCalls.split")} text={t("adminCalls.splitWhy")} />;
    const hasTls = nodes.every((node) => node.turn_urls.some((url) => url.startsWith("turns:")));
    return (
        <StatusSummary
            tone={hasTls ? "ok" : "calm"}
            title={t("adminCalls.on")}
            text={t(hasTls ? "adminCalls.withTls" : "adminCalls.withoutTls")}
        />
    );
}

function NodeTable({ nodes }: { nodes: readonly CallNode[] }) {
    const t = useTranslation();
    const figure = (head: string, cell: (node: CallNode) => number) => ({ head, cell, named: true, figure: true });
    const columns = [
        {
            head: t("adminNodes.node"),
            cell: ({ node }: CallNode) => <b>{t("adminNodes.name", { name: nodeName(node, "") })}</b>,
        },
        figure(t("shell.calls"), (node) => node.calls),
        figure(t("adminCalls.participants"), (node) => node.participants),
        figure(t("adminCalls.limit"), (node) => node.max_participants),
        {
            head: t("adminCalls.addresses"),
            cell: (node: CallNode) => (
                <div className="mono sm">
                    {node.turn_urls.map((url) => (
                        <div key={url}>{describeTurnUrl(url)}</div>
                    ))}
                </div>
            ),
        },
    ];
    return <Table label={t("shell.calls")} rows={nodes} columns={columns} keyOf={(node) => String(node.node)} />;
}
