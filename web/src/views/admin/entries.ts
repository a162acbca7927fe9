/** The entries of the administration, in the order of daily use, and the pages of each. */
import {
    Activity,
    DatabaseBackup,
    Megaphone,
    MessagesSquare,
    RadioTower,
    ScrollText,
    Server,
    SlidersHorizontal,
    Users,
    type LucideIcon,
} from "lucide-react";
import type { Feature } from "../../client/admin/features.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import type { Route } from "../../model/route.ts";

/** Who can open some pages without being an administrator. `alerts`: officers, planners and auditors of alerts. */
export type Viewer = "operator" | "alerts" | "sender" | "records";

export interface Tab {
    section: string;
    label: TranslationKey;
    /** Other sections that belong to this tab. */
    includes?: readonly string[];
    /** The page has a tab only if the organisation uses this. Until then, it is in a menu. */
    feature?: Feature;
    /** These can open it, too. */
    alsoFor?: readonly Viewer[];
    /** A page outside the administration. */
    to?: Route;
}

export interface Entry {
    label: TranslationKey;
    icon: LucideIcon;
    /** The entry opens the first one. */
    tabs: readonly [Tab, ...Tab[]];
}

const ENTRIES: readonly Entry[] = [
    { label: "admin.overview", icon: Activity, tabs: [{ section: "overview", label: "admin.overview" }] },
    {
        label: "admin.people",
        icon: Users,
        tabs: [
            { section: "people", label: "admin.people", includes: ["import", "leaving"] },
            { section: "invitations", label: "adminCards.title", includes: ["tokens"] },
            { section: "groups", label: "admin.groups" },
            { section: "unreachable", label: "adminPush.title" },
            { section: "directory", label: "adminDirectory.title", feature: "directory" },
            { section: "move-in", label: "adminMoveIn.title", feature: "migration" },
        ],
    },
    {
        label: "admin.rooms",
        icon: MessagesSquare,
        tabs: [
            { section: "rooms", label: "admin.rooms" },
            { section: "reports", label: "admin.reports" },
            { section: "media", label: "admin.media" },
        ],
    },
    {
        label: "shell.alerts",
        icon: Megaphone,
        tabs: [
            { section: "alert-roles", label: "alerts.roles", alsoFor: ["alerts"] },
            { section: "places", label: "alerts.places", alsoFor: ["alerts"] },
            { section: "integrations", label: "alerts.integrations", alsoFor: ["alerts"] },
            { section: "warnings", label: "alerts.warnings", alsoFor: ["alerts"] },
            { section: "oncall", label: "alerts.onCall", to: { page: "alerts", section: "oncall" } },
        ],
    },
    {
        label: "alerts.channels",
        icon: RadioTower,
        tabs: [
            { section: "channels", label: "alerts.channels", alsoFor: ["alerts"] },
            { section: "phone-system", label: "alerts.phoneSystem" },
        ],
    },
    {
        label: "adminContinuity.title",
        icon: DatabaseBackup,
        tabs: [
            { section: "continuity", label: "adminContinuity.title", alsoFor: ["operator"] },
            { section: "drills", label: "alerts.failoverDrills", alsoFor: ["operator", "alerts", "sender"] },
        ],
    },
    {
        label: "admin.operation",
        icon: Server,
        tabs: [
            { section: "operation", label: "adminOperation.title", alsoFor: ["operator"] },
            { section: "storage", label: "admin.storage", alsoFor: ["operator"] },
            { section: "calls", label: "shell.calls", feature: "calls" },
            { section: "nodes", label: "admin.nodes", feature: "cluster", alsoFor: ["operator"] },
            { section: "sites", label: "adminSites.title", feature: "federation" },
        ],
    },
    {
        label: "admin.proof",
        icon: ScrollText,
        tabs: [
            { section: "audit", label: "admin.audit" },
            { section: "record-roles", label: "admin.recordRoles", alsoFor: ["records"] },
            { section: "approvals", label: "shell.approvals" },
            { section: "records", label: "shell.records", to: { page: "records", section: "evidence" } },
        ],
    },
    {
        label: "admin.settings",
        icon: SlidersHorizontal,
        tabs: [
            { section: "settings", label: "admin.settings" },
            { section: "hooks", label: "admin.hooks", feature: "hooks" },
            { section: "bridges", label: "admin.bridges", feature: "bridges" },
        ],
    },
];

/** The entries with those of their tabs that pass a test. One that loses its first tab takes the name of the next. */
export function entriesWith(isShown: (tab: Tab) => boolean): Entry[] {
    return ENTRIES.flatMap((entry): Entry[] => {
        const [first, ...others] = entry.tabs.filter(isShown);
        if (!first) return [];

        return [{ ...entry, label: first === entry.tabs[0] ? entry.label : first.label, tabs: [first, ...others] }];
    });
}

export const hasSection = (tab: Tab, section: string): boolean =>
    tab.section === section || !!tab.includes?.includes(section);

export const routeOf = ({ to, section }: Tab): Route => to ?? { page: "admin", section };
