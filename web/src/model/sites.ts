/** The servers of an organisation that federate with this one, and the residency of rooms. Pure. */
import { cleanName } from "./names.ts";

/** The state event whose labels a site needs to hold a room. */
export const RESIDENCY = "io.alphorn.residency";

export interface Site {
    server: string;
    name: string;
    labels: readonly string[];
    /** The origins at which browsers reach the site. */
    urls?: readonly string[];
    /** Since when the site is cut off from this one. */
    unreachable_since?: number | null;
}

export interface SiteList {
    /** With which servers this one federates: its sites, also a list of others, or all. */
    mode?: "sites" | "list" | "open";
    own: Site;
    /** The other sites. Null while the server has not answered. */
    sites: readonly Site[] | null;
}

export interface Cut {
    /** Which side is cut off. Between only two sites, neither can know. */
    side: "there" | "here" | "between";
    /** The sites of members that cannot be reached. */
    names: string[];
    since: number;
    members: number;
}

const LABELS_MAX = 16;
const LABEL_LENGTH_MAX = 64;

/** The server name in a user id or an alias. */
export function serverOf(id: string): string {
    return id.slice(id.indexOf(":") + 1);
}

/** Undefined for users of servers that are not sites. */
export function siteOf({ own, sites }: SiteList, userId: string): Site | undefined {
    const server = serverOf(userId);
    return server === own.server ? own : sites?.find((site) => site.server === server);
}

/** The cut that concerns a room with these members. */
export function cutOf(list: SiteList, members: readonly string[]): Cut | null {
    const affected = members.flatMap((id) => siteOf(list, id) ?? []).filter((site) => site.unreachable_since);
    const sites = [...new Set(affected)];
    if (!list.sites || sites.length === 0) return null;
    const isAlone = list.sites.every((site) => site.unreachable_since);
    return {
        side: !isAlone ? "there" : list.sites.length > 1 ? "here" : "between",
        names: sites.map((site) => site.name).sort(),
        // All of them have been cut off since then.
        since: Math.max(...sites.map((site) => site.unreachable_since ?? 0)),
        members: affected.length,
    };
}

/** The labels in the content of a residency event, which other users control. */
export function residencyLabels({ labels }: Readonly<Record<string, unknown>> = {}): string[] {
    if (!Array.isArray(labels)) return [];
    return [...new Set(labels.filter((label) => typeof label === "string"))].slice(0, LABELS_MAX);
}

/** For example "ch, clinical". */
export function formatLabels(labels: readonly string[]): string {
    return labels.map((label) => cleanName(label, "—", LABEL_LENGTH_MAX)).join(", ");
}

/** The number of members that a residency would exclude, by the name of their site or server. */
export function excludedMembers(
    list: SiteList,
    members: readonly string[],
    labels: readonly string[],
): Map<string, number> {
    const counts = new Map<string, number>();
    for (const id of members) {
        const site = siteOf(list, id);
        if (labels.every((label) => site?.labels.includes(label))) continue;
        const name = site?.name ?? serverOf(id);
        counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    return counts;
}
