/** The part of the manual that explains each section of the administration. */
export const MANUAL_PAGES: Readonly<Record<string, string>> = {
    overview: "readiness",
    unreachable: "phones",
    directory: "directory",
    "move-in": "migration",
    continuity: "backups",
    operation: "monitoring",
    calls: "calls",
    nodes: "cluster",
    sites: "federation",
    hooks: "webhooks",
    bridges: "bridges",
};
