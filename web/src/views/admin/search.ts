/** Finds pages of the administration, and fields of its settings, by their labels and by everyday words. */
import type { Translate, TranslationKey } from "../../i18n/i18n.ts";
import { matcherOf, typedWords } from "../../model/folding.ts";
import type { Route } from "../../model/route.ts";
import { routeOf, type Entry } from "./entries.ts";

/** What people look for on each page, in their own words. */
const PAGE_WORDS: Readonly<Record<string, TranslationKey>> = {
    overview: "adminSearch.overview",
    people: "adminSearch.people",
    invitations: "adminSearch.invitations",
    groups: "adminSearch.groups",
    unreachable: "adminSearch.unreachable",
    directory: "adminSearch.directory",
    "move-in": "adminSearch.moveIn",
    rooms: "adminSearch.rooms",
    reports: "adminSearch.reports",
    media: "adminSearch.media",
    "alert-roles": "adminSearch.alertRoles",
    places: "adminSearch.places",
    integrations: "adminSearch.integrations",
    warnings: "adminSearch.warnings",
    oncall: "adminSearch.oncall",
    channels: "adminSearch.channels",
    "phone-system": "adminSearch.phoneSystem",
    continuity: "adminSearch.continuity",
    operation: "adminSearch.operation",
    storage: "adminSearch.storage",
    calls: "adminSearch.calls",
    nodes: "adminSearch.nodes",
    sites: "adminSearch.sites",
    audit: "adminSearch.audit",
    "record-roles": "adminSearch.recordRoles",
    approvals: "adminSearch.approvals",
    records: "adminSearch.records",
    hooks: "adminSearch.hooks",
    bridges: "adminSearch.bridges",
};

/** The fields of the page of settings, by their item in the address: the label, and other words for it. */
export const SETTINGS: Readonly<Record<string, readonly [label: TranslationKey, words?: TranslationKey]>> = {
    "emergency-phone": ["adminSettings.phone", "adminSettings.emergency"],
    "emergency-room": ["adminSettings.channel", "adminSettings.emergency"],
    name: ["adminSettings.name", "admin.organisation"],
    support: ["adminSettings.support", "adminSearch.support"],
    message: ["adminSettings.message", "adminSearch.message"],
    registration: ["adminSettings.registration", "adminSearch.registration"],
    upload: ["adminSettings.upload", "adminSearch.upload"],
    storage: ["adminSettings.storage", "adminSearch.upload"],
    lifetime: ["adminSettings.lifetime", "adminSearch.lifetime"],
    previews: ["adminSettings.previews"],
    guests: ["adminSettings.guests"],
    "password-unlocks": ["adminSettings.passwordUnlocks", "adminSettings.encryption"],
    "plain-passwords": ["adminSettings.plainPasswords", "adminSettings.encryption"],
    "signed-only": ["adminSettings.signedOnly", "adminSettings.encryption"],
    lock: ["adminSettings.lockMinutes", "adminSearch.lock"],
    recovery: ["adminRecovery.title", "adminSearch.recovery"],
};

/** Shorter words are mostly articles and prepositions. */
const KEYWORD_LENGTH_MIN = 4;

export interface Found {
    label: string;
    /** The entry that it is under. */
    place: string;
    to: Route;
}

/** Matches of the label come first. Only pages of `entries` are found. */
export function searchAdmin(entries: readonly Entry[], typed: string, t: Translate): Found[] {
    const candidate = (entry: Entry, to: Route, label: TranslationKey, words?: TranslationKey) => ({
        found: { label: t(label), place: t(entry.label), to },
        words: words ? t(words) : "",
    });
    const pages = entries.flatMap((entry) =>
        entry.tabs.map((tab) => candidate(entry, routeOf(tab), tab.label, PAGE_WORDS[tab.section])),
    );
    const fields = entries
        .filter(({ tabs }) => tabs.some(({ section }) => section === "settings"))
        .flatMap((entry) =>
            Object.entries(SETTINGS).map(([item, [label, words]]) =>
                candidate(entry, { page: "admin", section: "settings", item }, label, words),
            ),
        );

    const find = (wanted: string): Found[] => {
        const matches = matcherOf(wanted);
        return [...pages, ...fields]
            .filter(({ found, words }) => matches(`${found.label}\n${found.place}\n${words}`))
            .map(({ found }) => found)
            .sort((one, other) => Number(matches(other.label)) - Number(matches(one.label)));
    };

    // People also type phrases, such as "delete a user".
    const exact = find(typed);
    const keywords = typedWords(typed).filter((word) => word.length >= KEYWORD_LENGTH_MIN);
    if (exact.length > 0 || keywords.length === 0) return exact;
    const withAll = find(keywords.join(" "));
    return withAll.length > 0 ? withAll : [...new Set(keywords.flatMap(find))];
}
