/** Emoji with their names in the current language. The list is part of the client, and loaded on demand. */
import type { Language } from "../../i18n/i18n.ts";
import { logFailure } from "../../model/failureLog.ts";
import { foldCase } from "../../model/folding.ts";

export interface Emoji {
    text: string;
    label: string;
    group: number;
    order: number;
    /** Search terms without accents. */
    words: string;
    short: string;
}

interface Raw {
    unicode: string;
    label: string;
    hexcode: string;
    group?: number;
    order?: number;
    tags?: string[];
}

const LOADERS: Record<Language, () => Promise<{ default: unknown }>> = {
    en: () => import("emojibase-data/en/compact.json"),
    fr: () => import("emojibase-data/fr/compact.json"),
    de: () => import("emojibase-data/de/compact.json"),
    it: () => import("emojibase-data/it/compact.json"),
};

const emojiByLanguage = new Map<Language, Promise<readonly Emoji[]>>();
const SKIN = 2;
const STORAGE_KEY = "alphorn.emoji";
const RECENT_MAX = 24;
const DEFAULT_RECENT = ["👍", "❤️", "😂", "🙏", "✅", "👀"];

export function loadEmoji(language: Language): Promise<readonly Emoji[]> {
    let found = emojiByLanguage.get(language);
    if (!found) {
        found = Promise.all([LOADERS[language](), import("emojibase-data/en/shortcodes/github.json")]).then(
            ([all, codes]) => parseEmoji(all.default as Raw[], codes.default as Record<string, string | string[]>),
        );
        found.catch(() => emojiByLanguage.delete(language));
        emojiByLanguage.set(language, found);
    }
    return found;
}

function parseEmoji(all: readonly Raw[], codes: Record<string, string | string[]>): readonly Emoji[] {
    return all
        .filter((one) => one.group !== undefined && one.group !== SKIN)
        .map((one) => {
            const short = [codes[one.hexcode] ?? []].flat();
            return {
                text: one.unicode,
                label: one.label,
                group: one.group!,
                order: one.order ?? 0,
                words: foldCase([one.label, ...(one.tags ?? []), ...short].join(" ")),
                short: short[0] ?? foldCase(one.label).replace(/\W+/g, "_"),
            };
        })
        .sort((a, b) => a.order - b.order);
}

/** Emoji whose name begins with the search term come first. */
export function findEmoji(all: readonly Emoji[], typed: string, most: number): Emoji[] {
    const wanted = foldCase(typed).replace(/_/g, " ").trim().split(/\s+/);
    if (wanted[0] === "") return [];
    const code = foldCase(typed).replace(/\s/g, "_");
    const ranked: [number, Emoji][] = [];
    for (const one of all) {
        const words = one.words.split(/[\s_]+/);
        if (!wanted.every((part) => words.some((word) => word.startsWith(part)))) continue;
        ranked.push([
            one.short === code
                ? 0
                : one.short.startsWith(code)
                  ? 1
                  : foldCase(one.label).startsWith(wanted[0]!)
                    ? 2
                    : 3,
            one,
        ]);
    }
    return ranked
        .sort((a, b) => a[0] - b[0] || a[1].order - b[1].order)
        .slice(0, most)
        .map(([, one]) => one);
}

export function recentEmoji(): string[] {
    try {
        const stored: unknown = JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]");
        const list = Array.isArray(stored)
            ? stored.filter((one): one is string => typeof one === "string" && one.length < 30)
            : [];
        return [...new Set([...list, ...DEFAULT_RECENT])].slice(0, RECENT_MAX);
    } catch (error) {
        logFailure("emoji", error);
        return DEFAULT_RECENT;
    }
}

export function recordEmoji(emoji: string): void {
    try {
        localStorage.setItem(
            STORAGE_KEY,
            JSON.stringify([emoji, ...recentEmoji().filter((one) => one !== emoji)].slice(0, RECENT_MAX)),
        );
    } catch (error) {
        logFailure("emoji", error);
        // Without storage it is not remembered.
    }
}
