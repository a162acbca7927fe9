/** The nodes of the cluster, their lag, and standby sites. */
import { CircleCheck, Clock, Unplug, type LucideIcon } from "lucide-react";
import { fetchFindings } from "../../../client/admin/operation.ts";
import { useClient } from "../../ClientContext.ts";
import { nodeHealth, type NodeHealth, type ServerNode } from "../../../model/admin/serverHealth.ts";
import { formatCount } from "../../../model/admin/format.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { Button } from "../../../design/Button.tsx";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { NodeIndicator } from "../../shell/NodeIndicator.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Page } from "../parts/PageLayout.tsx";
import { Skeleton } from "../parts/List.tsx";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { Table } from "../parts/Table.tsx";
import { nodeNameOf, clusterSummary } from "./clusterSummary.ts";
import { UpgradeSummary } from "./UpgradeSummary.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

/** Nodes announce themselves about this often. */
export const NODES_EVERY_MS = 3000;
const CHECKS_EVERY_MS = 10_000;

const HEALTH: Record<NodeHealth, { words: TranslationKey; tone: string; icon: LucideIcon }> = {
    good: { words: "adminNodes.good", tone: "ok", icon: CircleCheck },
    behind: { words: "adminNodes.behind", tone: "urgent", icon: Clock },
    resting: { words: "adminNodes.resting", tone: "urgent", icon: Clock },
    silent: { words: "adminNodes.silent", tone: "offline", icon: Unplug },
};

export function NodesPage() {
    const t = useTranslation();
    const language = useLanguage();
    const {
        value: nodes,
        failure,
        load,
    } = useServerData(adminApiOf, ["nodes"], (admin) => admin.nodes(), NODES_EVERY_MS);
    const client = useClient();
    const checks = useServerData(adminApiOf, ["findings"], () => fetchFindings(client), CHECKS_EVERY_MS);
    if (!nodes) {
        return (
            <Page title={t("admin.nodes")} state={t("adminNodes.about")}>
                {failure ? <ErrorLine error={errorMessage(failure)} /> : <Skeleton />}
            </Page>
        );
    }
    const finding = clusterSummary(nodes, checks.failure ? null : checks.value, t);
    const sites = new Set(nodes.map((node) => node.site)).size;
    const columns = [
        { head: t("adminNodes.node"), cell: (node: ServerNode) => <NodeName node={node} /> },
        { head: t("adminNodes.state"), cell: (node: ServerNode) => <Healthy node={node} /> },
        { head: t("adminNodes.lag"), named: true, figure: true, cell: (node: ServerNode) => lag(node, language) },
        {
            head: t("adminNodes.position"),
            named: true,
            figure: true,
            cell: (node: ServerNode) => <span className="mono">{formatCount(node.applied, language)}</span>,
        },
        {
            head: t("adminNodes.heard"),
            named: true,
            figure: true,
            cell: (node: ServerNode) =>
                node.here
                    ? t("adminNodes.now")
                    : t("adminNodes.seconds", { count: Math.round(node.heard_ms_ago / 1000) }),
        },
        {
            head: t("adminNodes.version"),
            named: true,
            cell: (node: ServerNode) => <span className="nowrap">{node.version}</span>,
        },
    ];
    return (
        <Page
            title={t("admin.nodes")}
            state={t("adminNodes.sites", {
                nodes: t("adminNodes.count", { count: nodes.length }),
                sites: t("adminNodes.siteCount", { count: sites }),
            })}
        >
            <StatusSummary
                {...finding}
                step={
                    <Button size="small" onClick={() => void load()}>
                        {t("adminNodes.askAgain")}
                    </Button>
                }
            />
            {failure && <ErrorLine error={errorMessage(failure)} />}
            <UpgradeSummary />
            <SiteMap nodes={nodes} />
            <Table label={t("admin.nodes")} rows={nodes} columns={columns} keyOf={(node) => String(node.node)} />
        </Page>
    );
}

/** The lag of a node: behind the log of its site, or behind the site that it mirrors. */
function lag(node: ServerNode, language: string): string {
    return formatCount(node.standby?.lag ?? node.behind, language);
}

function NodeName({ node }: { node: ServerNode }) {
    const t = useTranslation();
    return (
        <span className="row who">
            <NodeIndicator nodes={[{ state: nodeHealth(node) === "silent" ? "silent" : node.here ? "here" : "up" }]} />
            <span className="grow">
                <b>{t("adminNodes.name", { name: nodeNameOf(node) })}</b>
                <bdi className="dim sub">
                    {[
                        t("adminNodes.machine", { number: String(node.node) }),
                        node.site,
                        node.url?.replace(/^https?:\/\//, ""),
                    ]
                        .filter(Boolean)
                        .join(" · ")}
                </bdi>
            </span>
        </span>
    );
}

function Healthy({ node }: { node: ServerNode }) {
    const t = useTranslation();
    const { words, tone, icon: Icon } = HEALTH[nodeHealth(node)];
    return (
        <span className="row tags">
            <span className={`tag ${tone}`}>
                <Icon className="i s" aria-hidden="true" />
                {t(words)}
            </span>
            {node.standby && <span className="tag info">{t("adminNodes.standby")}</span>}
            {node.here && <span className="tag">{t("adminNodes.here")}</span>}
        </span>
    );
}

/** The nodes of each site. Standby sites also show their lag. */
function SiteMap({ nodes }: { nodes: readonly ServerNode[] }) {
    const t = useTranslation();
    const language = useLanguage();
    const sites = new Map<string, ServerNode[]>();
    for (const node of nodes) sites.set(node.site, [...(sites.get(node.site) ?? []), node]);
    if (nodes.length < 2) return null;
    return (
        <div className="card site-map">
            <h2>{t("adminNodes.where")}</h2>
            <div className="row wrap sites">
                {[...sites].map(([site, members]) => {
                    const standby = members.find((node) => node.standby)?.standby;
                    return (
                        <section key={site} className="site" aria-label={site || t("adminNodes.mainSite")}>
                            <h3>
                                <bdi>{site || t("adminNodes.mainSite")}</bdi>
                                {standby && (
                                    <span className="dim">
                                        {" "}
                                        {t("adminNodes.copies", { count: standby.lag })}
                                        {standby.heard_s_ago !== null &&
                                            ` · ${t("adminNodes.seconds", { count: standby.heard_s_ago })}`}
                                    </span>
                                )}
                            </h3>
                            <ul className="row wrap">
                                {members.map((node) => {
                                    const state = nodeHealth(node);
                                    return (
                                        <li key={node.node}>
                                            <NodeIndicator
                                                nodes={[
                                                    {
                                                        state:
                                                            state === "silent" ? "silent" : node.here ? "here" : "up",
                                                    },
                                                ]}
                                            />
                                            <b>{t("adminNodes.name", { name: nodeNameOf(node) })}</b>
                                            <span className="sm muted">{t(HEALTH[state].words)}</span>
                                            <span className="sm muted">
                                                {t("adminNodes.lacks", {
                                                    records: formatCount(node.standby?.lag ?? node.behind, language),
                                                })}
                                            </span>
                                        </li>
                                    );
                                })}
                            </ul>
                        </section>
                    );
                })}
            </div>
        </div>
    );
}
