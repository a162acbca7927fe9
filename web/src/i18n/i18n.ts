/** Texts in four languages. Each area has one file for each language: `<area>.<language>.json`. */
import type { Catalogue } from "./catalogue.ts";
import { loadWithRetry } from "../model/loadWithRetry.ts";
import { Store } from "../model/store.ts";

export type Language = "en" | "fr" | "de" | "it";
export const LANGUAGES: readonly Language[] = ["en", "de", "fr", "it"];

/** `area.name`, for example `shell.settings`. */
export type TranslationKey = {
    [P in keyof Catalogue & string]: `${P}.${keyof Catalogue[P] & string}`;
}[keyof Catalogue & string];

export type Params = Record<string, string | number>;
type Translation = string | { one?: string; many?: string; other: string };
type Translations = Map<string, Translation>;

const STORAGE_KEY = "alphorn.language";

const LOADERS: Record<Language, () => Promise<{ words: Record<string, Record<string, unknown>> }>> = {
    en: () => import("./languages/en.ts"),
    fr: () => import("./languages/fr.ts"),
    de: () => import("./languages/de.ts"),
    it: () => import("./languages/it.ts"),
};

/** Texts that are loaded with their views. */
const LAZY_LOADERS = {
    admin: {
        en: () => import("./languages/admin/en.ts"),
        fr: () => import("./languages/admin/fr.ts"),
        de: () => import("./languages/admin/de.ts"),
        it: () => import("./languages/admin/it.ts"),
    },
    approvals: {
        en: () => import("./languages/approvals/en.ts"),
        de: () => import("./languages/approvals/de.ts"),
        fr: () => import("./languages/approvals/fr.ts"),
        it: () => import("./languages/approvals/it.ts"),
    },
    records: {
        en: () => import("./languages/records/en.ts"),
        de: () => import("./languages/records/de.ts"),
        fr: () => import("./languages/records/fr.ts"),
        it: () => import("./languages/records/it.ts"),
    },
    contentChecks: {
        en: () => import("./languages/contentChecks/en.ts"),
        de: () => import("./languages/contentChecks/de.ts"),
        fr: () => import("./languages/contentChecks/fr.ts"),
        it: () => import("./languages/contentChecks/it.ts"),
    },
    alerts: {
        en: () => import("./languages/alerts/en.ts"),
        fr: () => import("./languages/alerts/fr.ts"),
        de: () => import("./languages/alerts/de.ts"),
        it: () => import("./languages/alerts/it.ts"),
    },
    onCall: {
        en: () => import("./languages/onCall/en.ts"),
        de: () => import("./languages/onCall/de.ts"),
        fr: () => import("./languages/onCall/fr.ts"),
        it: () => import("./languages/onCall/it.ts"),
    },
    messages: {
        en: () => import("./languages/messages/en.ts"),
        de: () => import("./languages/messages/de.ts"),
        fr: () => import("./languages/messages/fr.ts"),
        it: () => import("./languages/messages/it.ts"),
    },
    hooks: {
        en: () => import("./languages/hooks/en.ts"),
        de: () => import("./languages/hooks/de.ts"),
        fr: () => import("./languages/hooks/fr.ts"),
        it: () => import("./languages/hooks/it.ts"),
    },
    drills: {
        en: () => import("./languages/drills/en.ts"),
        de: () => import("./languages/drills/de.ts"),
        fr: () => import("./languages/drills/fr.ts"),
        it: () => import("./languages/drills/it.ts"),
    },
    incidents: {
        en: () => import("./languages/incidents/en.ts"),
        de: () => import("./languages/incidents/de.ts"),
        fr: () => import("./languages/incidents/fr.ts"),
        it: () => import("./languages/incidents/it.ts"),
    },
    privacy: {
        en: () => import("./languages/privacy/en.ts"),
        de: () => import("./languages/privacy/de.ts"),
        fr: () => import("./languages/privacy/fr.ts"),
        it: () => import("./languages/privacy/it.ts"),
    },
    keys: {
        en: () => import("./languages/keys/en.ts"),
        fr: () => import("./languages/keys/fr.ts"),
        de: () => import("./languages/keys/de.ts"),
        it: () => import("./languages/keys/it.ts"),
    },
    rooms: {
        en: () => import("./languages/rooms/en.ts"),
        fr: () => import("./languages/rooms/fr.ts"),
        de: () => import("./languages/rooms/de.ts"),
        it: () => import("./languages/rooms/it.ts"),
    },
    setup: {
        en: () => import("./languages/setup/en.ts"),
        fr: () => import("./languages/setup/fr.ts"),
        de: () => import("./languages/setup/de.ts"),
        it: () => import("./languages/setup/it.ts"),
    },
    calls: {
        en: () => import("./languages/calls/en.ts"),
        fr: () => import("./languages/calls/fr.ts"),
        de: () => import("./languages/calls/de.ts"),
        it: () => import("./languages/calls/it.ts"),
    },
};

async function load(from: () => Promise<{ words: Record<string, Record<string, unknown>> }>): Promise<Translations> {
    const words: Translations = new Map();
    for (const [path, texts] of Object.entries((await loadWithRetry(from)).words)) {
        const place = path.slice(path.lastIndexOf("/") + 1).split(".")[0];
        for (const [name, text] of Object.entries(texts)) words.set(`${place}.${name}`, text as Translation);
    }
    return words;
}

/** The current language. It changes after the texts of the new one have been loaded. */
class LanguageStore extends Store<Language> {
    #translations: Translations = new Map();
    #plural = new Intl.PluralRules("en");
    readonly #loadedNamespaces = new Set<keyof typeof LAZY_LOADERS>();

    async use(language: Language): Promise<void> {
        const words = await load(LOADERS[language]);
        for (const place of this.#loadedNamespaces)
            for (const [name, text] of await load(LAZY_LOADERS[place][language])) words.set(name, text);
        this.#translations = words;
        this.#plural = new Intl.PluralRules(language);
        this.set(language);
    }

    /** Loads the texts of views that are about to be shown. */
    async loadNamespace(place: keyof typeof LAZY_LOADERS): Promise<void> {
        if (this.#loadedNamespaces.has(place)) return;
        const language = this.getSnapshot();
        const words = await load(LAZY_LOADERS[place][language]);
        this.#loadedNamespaces.add(place);
        // The language was changed in the meantime.
        if (language !== this.getSnapshot()) return this.use(this.getSnapshot());
        for (const [name, text] of words) this.#translations.set(name, text);
    }

    text(key: string, count: number | undefined): string {
        const text = this.#translations.get(key);
        if (text === undefined) return key;
        if (typeof text === "string") return text;
        const form = this.#plural.select(count ?? 0);
        return (form === "one" ? text.one : form === "many" ? text.many : undefined) ?? text.other;
    }
}

export const language = new LanguageStore("en");

/** The chosen language, otherwise the browser's first one that exists. */
export function preferredLanguage(): Language {
    const known = (code: string | null | undefined): Language | undefined =>
        LANGUAGES.find((one) => one === code?.slice(0, 2).toLowerCase());
    let stored: string | null = null;
    try {
        stored = localStorage.getItem(STORAGE_KEY);
    } catch {
        // Without storage, the browser's languages apply.
    }
    return known(stored) ?? navigator.languages.map(known).find((one) => one !== undefined) ?? "en";
}

export async function chooseLanguage(chosen: Language): Promise<void> {
    try {
        localStorage.setItem(STORAGE_KEY, chosen);
    } catch {
        // Without storage, the choice lasts until the page is closed.
    }
    await language.use(chosen);
}

export type Translate = (key: TranslationKey, params?: Params) => string;

function insertParams(text: string, params: Params): string {
    return text.replace(/\{(\w+)\}/g, (all, name: string) => String(params[name] ?? all));
}

/** The text of `key`, with `{name}` replaced by the parameters. Texts with plural forms select them by `count`. */
export function t(key: TranslationKey, params: Params = {}): string {
    const count = typeof params.count === "number" ? params.count : undefined;
    return insertParams(language.text(key, count), params);
}

/** Texts of one area in another language than the page, without plural forms: for printed pages. */
export async function translateIn(other: Language, place: keyof typeof LAZY_LOADERS): Promise<Translate> {
    const words = await load(LAZY_LOADERS[place][other]);
    return (key, params = {}) => {
        const text = words.get(key);
        return typeof text === "string" ? insertParams(text, params) : key;
    };
}

/** The same in parts, to insert elements (names, buttons) into the gaps. */
export function parts(key: TranslationKey, count?: number): ({ text: string } | { gap: string })[] {
    return language
        .text(key, count)
        .split(/(\{\w+\})/)
        .filter((part) => part !== "")
        .map((part) => (/^\{\w+\}$/.test(part) ? { gap: part.slice(1, -1) } : { text: part }));
}
