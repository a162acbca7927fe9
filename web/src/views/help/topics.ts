/** Loads the topics of one language, and the labels that they name. */
import { language, type Language } from "../../i18n/i18n.ts";
import type { DutyTopics, StaffTopics, Topics } from "./topic.ts";

const LOADERS: Record<Language, () => Promise<[{ topics: StaffTopics }, { topics: DutyTopics }]>> = {
    en: () => Promise.all([import("./texts/staff.en.ts"), import("./texts/duty.en.ts")]),
    de: () => Promise.all([import("./texts/staff.de.ts"), import("./texts/duty.de.ts")]),
    fr: () => Promise.all([import("./texts/staff.fr.ts"), import("./texts/duty.fr.ts")]),
    it: () => Promise.all([import("./texts/staff.it.ts"), import("./texts/duty.it.ts")]),
};

const LABEL_NAMESPACES = ["alerts", "approvals", "calls", "incidents", "keys", "messages", "onCall", "rooms"] as const;

export async function topicsIn(code: Language): Promise<Topics> {
    const labels = LABEL_NAMESPACES.map((namespace) => language.loadNamespace(namespace));
    const [[staff, duty]] = await Promise.all([LOADERS[code](), ...labels]);

    return { ...staff.topics, ...duty.topics };
}
