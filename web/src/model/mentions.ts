/** Where a text mentions somebody. Pure. */
import { literalParts } from "./markdown.ts";

export interface Mention {
    /** A user id, or "@room" for everybody. */
    id: string;
    /** What follows the "@" in the text. */
    name: string;
}

export const ROOM = "@room";
/** The id for a name that mentions nobody, so that no shorter one is found in it. */
export const NOBODY = "";

/** After a letter, digit or slash, "@" is part of an address. */
const SIGN = /(?<![\p{L}\p{M}\p{N}/\\@=]|[\p{L}\p{N}][_+-])@(?=\S)/gu;
/** "Jean" goes on in "Jean-Luc" and "jean.roux", but not in "Jean's". */
const CONTINUATION = /^(?!['’]s(?![\p{L}\p{N}]))[-.'’_@]?[\p{L}\p{M}\p{N}]/u;
const CONTINUATION_LENGTH = 4;

export function mentionText(mention: Mention): string {
    return mention.id === ROOM ? ROOM : `@${mention.name}`;
}

/** The users whom the content of a message mentions. */
export function mentionedIds(content: Record<string, unknown>): string[] {
    const ids = (content["m.mentions"] as { user_ids?: unknown } | null | undefined)?.user_ids;
    return Array.isArray(ids) ? ids.filter((id) => typeof id === "string") : [];
}

/** The positions of each "@" that can begin a mention: not in addresses or code. */
export function mentionStarts(text: string): number[] {
    const starts = Array.from(text.matchAll(SIGN), ({ index }) => index);
    const literal = starts.length > 0 ? literalParts(text) : [];

    return starts.filter((at) => !literal.some(({ from, to }) => from <= at && at < to));
}

/** The longest of the mentions that begins at this position, so that "Anna" does not match a part of "Anna Meier". */
export function mentionAt(text: string, from: number, mentions: readonly Mention[]): Mention | undefined {
    const isThere = (one: Mention): boolean => {
        const to = from + mentionText(one).length;
        return text.startsWith(mentionText(one), from) && !CONTINUATION.test(text.slice(to, to + CONTINUATION_LENGTH));
    };

    return mentions.filter(isThere).sort((a, b) => mentionText(b).length - mentionText(a).length)[0];
}

/** The mentions that are still in the text, each time that they occur. */
export function placeMentions(text: string, mentions: readonly Mention[]): (Mention & { from: number; to: number })[] {
    const placed: (Mention & { from: number; to: number })[] = [];

    for (const from of mentions.length > 0 ? mentionStarts(text) : []) {
        const found = from >= (placed.at(-1)?.to ?? 0) && mentionAt(text, from, mentions);
        if (found) placed.push({ ...found, from, to: from + mentionText(found).length });
    }

    return placed.filter(({ id }) => id !== NOBODY);
}
