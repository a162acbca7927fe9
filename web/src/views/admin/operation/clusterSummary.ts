/** The health of the cluster in one sentence. */
import type { Finding } from "../../../client/admin/operation.ts";
import { failoverDoubts } from "../../../model/admin/readiness.ts";
import { nodeName } from "../../../model/connectionStatus.ts";
import { clusterState, clusterTone, type ServerNode, type Tone } from "../../../model/admin/serverHealth.ts";
import type { t } from "../../../i18n/i18n.ts";

export function nodeNameOf(node: ServerNode): string {
    return nodeName(node.node, node.url ?? String(node.node));
}

export interface ClusterSummary {
    tone: Tone;
    title: string;
    /** Explains it, or says what to do. */
    text: string;
    /** All nodes work, but a check says that they may not survive a failure. */
    isInDoubt?: boolean;
}

/** At most three names, and the number of the others. */
function names(nodes: readonly ServerNode[]): string {
    const shown = nodes.slice(0, 3).map(nodeNameOf).join(", ");
    return nodes.length > 3 ? `${shown} + ${nodes.length - 3}` : shown;
}

/** Without findings, it promises nothing. */
export function clusterSummary(
    nodes: readonly ServerNode[],
    findings: readonly Finding[] | null,
    words: typeof t,
): ClusterSummary {
    const state = clusterState(nodes);
    const tone = clusterTone(state.kind);
    switch (state.kind) {
        case "alone":
            return { tone, title: words("adminNodes.alone"), text: words("adminNodes.aloneText") };
        case "all": {
            const title = words("adminNodes.allGood", { count: nodes.filter((node) => !node.standby).length });
            if (!findings) return { tone: "calm", title, text: "" };
            return failoverDoubts(findings).length > 0
                ? { tone: "urgent", title, text: words("adminNodes.noReserve"), isInDoubt: true }
                : { tone, title, text: words("adminNodes.allGoodText") };
        }
        case "none":
            return { tone, title: words("adminNodes.noneWrite"), text: words("adminNodes.noneWriteText") };
        case "last":
            return {
                tone,
                title: words("adminNodes.last", { name: names(state.nodes) }),
                text: words("adminNodes.lastText"),
            };
        case "silent":
            return {
                tone,
                title: words("adminNodes.silentNodes", { count: state.nodes.length, name: names(state.nodes) }),
                text: words("adminNodes.silentText"),
            };
        case "resting":
            return {
                tone,
                title: words("adminNodes.restingNodes", { count: state.nodes.length, name: names(state.nodes) }),
                text: words("adminNodes.restingText"),
            };
        case "behind":
            return {
                tone,
                title: words("adminNodes.behindNodes", { count: state.nodes.length, name: names(state.nodes) }),
                text: words("adminNodes.behindText"),
            };
        case "versions":
            return {
                tone,
                title: words("adminNodes.oldNodes", { count: state.nodes.length, name: names(state.nodes) }),
                text: words("adminNodes.oldText"),
            };
        case "standby-late":
            return {
                tone,
                title: words("adminNodes.standbyLate", { count: state.nodes.length, name: names(state.nodes) }),
                text: words("adminNodes.standbyLateText"),
            };
    }
}
