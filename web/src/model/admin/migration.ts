/** Imports from other systems: their commands, and their reports in the audit log. */

export const SYSTEMS = ["slack", "mattermost", "synapse", "alphorn"] as const;
export type System = (typeof SYSTEMS)[number];

/** A server that shows this page already has a signing key. */
const ARGUMENTS: Record<System, string> = {
    slack: "export.zip",
    mattermost: "export.zip",
    synapse: "/etc/matrix-synapse/homeserver.yaml /etc/matrix-synapse/conf.d --keep-signing-key",
    alphorn: "/mnt/export --keep-signing-key",
};

export function importCommand(system: System): string {
    return `alphorn import ${system} ${ARGUMENTS[system]}`;
}

export function systemName(system: string): string {
    return system.charAt(0).toUpperCase() + system.slice(1);
}

export interface ImportReport {
    counts: [what: string, count: number][];
    notes: { text: string; count: number; examples: string[] }[];
}

/** Reads the details of an entry `server.import`. */
export function importReport(details: Record<string, unknown>): ImportReport {
    const counts = (details.counts ?? {}) as Record<string, number>;
    const notes = (details.notes ?? {}) as Record<string, { count: number; examples: string[] }>;
    return { counts: Object.entries(counts), notes: Object.entries(notes).map(([text, note]) => ({ text, ...note })) };
}
