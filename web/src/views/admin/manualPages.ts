/** The part of the manual that explains each section of the administration. */
export const MANUAL_PAGES: Readonly<Record<string, string>> = {
    overview: "outage/are-we-ready",
    unreachable: "channels/push-notifications",
    directory: "people/connecting-a-directory",
    "move-in": "integrations/importing",
    continuity: "backups",
    operation: "monitoring",
    calls: "calls",
    nodes: "cluster",
    sites: "federation",
    hooks: "integrations",
    bridges: "integrations/bridges",
};
