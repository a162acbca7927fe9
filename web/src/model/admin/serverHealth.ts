/** The health of the cluster, summarised by its most severe problem. */

export interface ServerNode {
    node: number;
    url: string | null;
    /** It serves clients and accepts writes. */
    ready: boolean;
    here: boolean;
    applied: number;
    behind: number;
    version: string;
    heard_ms_ago: number;
    /** Empty for the main site. */
    site: string;
    /** Set for nodes of a standby site: how many records it lacks, and when it last received something. */
    standby: { lag: number; heard_s_ago: number | null } | null;
}

/** Nodes announce themselves every two seconds. After this time, they are no longer recommended to clients. */
const SILENT_MS = 5_000;
/** A smaller lag is normal. */
const BEHIND_RECORDS = 500;
/** After this time, a failover to the standby site would lose data. */
const STANDBY_SILENT_S = 60;
const DISK_FREE_MIN = 0.05;

export type NodeHealth = "good" | "behind" | "resting" | "silent";

export function nodeHealth(node: ServerNode): NodeHealth {
    if (node.heard_ms_ago > SILENT_MS) return "silent";
    if (!node.ready) return node.standby ? "good" : "resting";
    return node.behind > BEHIND_RECORDS ? "behind" : "good";
}

export type ClusterState =
    | { kind: "alone" | "all" | "none" }
    | { kind: "last" | "silent" | "resting" | "behind" | "versions" | "standby-late"; nodes: ServerNode[] };

export function clusterState(nodes: readonly ServerNode[]): ClusterState {
    const serving = nodes.filter((node) => node.standby === null);
    const up = serving.filter((node) => nodeHealth(node) === "good" || nodeHealth(node) === "behind");
    const silent = serving.filter((node) => nodeHealth(node) === "silent");
    const resting = serving.filter((node) => nodeHealth(node) === "resting");
    const late = nodes.filter(
        (node) => node.standby && (nodeHealth(node) === "silent" || (node.standby.heard_s_ago ?? 0) > STANDBY_SILENT_S),
    );
    const behind = up.filter((node) => nodeHealth(node) === "behind");
    if (up.length === 0) return { kind: "none" };
    if (up.length === 1 && serving.length > 1) return { kind: "last", nodes: up };
    if (silent.length > 0) return { kind: "silent", nodes: silent };
    if (resting.length > 0) return { kind: "resting", nodes: resting };
    if (late.length > 0) return { kind: "standby-late", nodes: late };
    if (behind.length > 0) return { kind: "behind", nodes: behind };
    const newest = nodes
        .map((node) => node.version)
        .sort()
        .at(-1);
    const old = nodes.filter((node) => node.version !== newest);
    if (old.length > 0) return { kind: "versions", nodes: old };
    return { kind: serving.length === 1 ? "alone" : "all" };
}

export type Tone = "ok" | "urgent" | "critical" | "calm";

export function clusterTone(state: ClusterState["kind"]): Tone {
    if (state === "none" || state === "last") return "critical";
    if (state === "all") return "ok";
    return state === "alone" ? "calm" : "urgent";
}

export interface Disk {
    free_bytes: number | null;
    total_bytes: number | null;
}

/** From 0 to 1; null if it is not known. */
export function diskUsage({ free_bytes, total_bytes }: Disk): number | null {
    if (free_bytes === null || !total_bytes) return null;
    return Math.min(1, Math.max(0, 1 - free_bytes / total_bytes));
}

export function isDiskNearlyFull(disk: Disk): boolean {
    const full = diskUsage(disk);
    return full !== null && full > 1 - DISK_FREE_MIN;
}

/** Adds site and standby from `GET /_alphorn/v1/nodes`. */
export function withSites<T extends { node: number }>(
    nodes: readonly T[],
    response: unknown,
): (T & Pick<ServerNode, "site" | "standby">)[] {
    const list = (response as { nodes?: unknown } | null)?.nodes;
    const found = new Map<number, Record<string, unknown>>();
    if (Array.isArray(list)) for (const one of list) if (typeof one?.node === "number") found.set(one.node, one);
    return nodes.map((node) => {
        const more = found.get(node.node);
        const standby = more?.standby as { lag?: unknown; heard_s_ago?: unknown } | null | undefined;
        return {
            ...node,
            site: typeof more?.site === "string" ? more.site : "",
            standby:
                standby && typeof standby.lag === "number"
                    ? {
                          lag: standby.lag,
                          heard_s_ago: typeof standby.heard_s_ago === "number" ? standby.heard_s_ago : null,
                      }
                    : null,
        };
    });
}
