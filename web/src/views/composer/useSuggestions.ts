/**
 * Suggests users after "@", emoji after ":" and commands after "/". Arrow keys select one, Enter or Tab inserts it, Escape
 * closes the list.
 */
import { useEffect, useState } from "react";
import { logged } from "../../model/failureLog.ts";
import type { Command } from "../../client/integrations/commands.ts";
import type { Mention } from "../../model/compose.ts";
import { useClient } from "../ClientContext.ts";
import type { Emoji } from "../data/emoji.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { suggestionTrigger } from "./textEditing.ts";
import { useAllMembers } from "../data/useAllMembers.ts";

export type Suggestion =
    | { kind: "person"; mention: Mention; avatar: string | null }
    | { kind: "emoji"; emoji: Emoji }
    | { kind: "command"; command: Command };

const PEOPLE_MAX = 6;
const EMOJI_MAX = 7;

/** The suggestions for the word before the caret. `isFirstSelected`: Enter takes the first one without an arrow key. */
export function useSuggestions(
    roomId: string,
    text: string,
    caret: number,
    commands: readonly Command[],
): { all: readonly Suggestion[]; from: number; isFirstSelected: boolean } {
    const t = useTranslation();
    const client = useClient();
    const language = useLanguage();
    const [emoji, setEmoji] = useState<readonly Suggestion[]>([]);
    const word = suggestionTrigger(text, caret);
    useAllMembers(roomId, word?.kind === "@");
    const wanted = word?.kind === ":" ? word.word : null;
    useEffect(() => {
        if (wanted === null) return setEmoji([]);
        let gone = false;
        void import("../data/emoji.ts")
            .then(async ({ findEmoji, loadEmoji }) => findEmoji(await loadEmoji(language), wanted, EMOJI_MAX))
            .then((found) => !gone && setEmoji(found.map((one) => ({ kind: "emoji", emoji: one }))), logged("emoji"));
        return () => {
            gone = true;
        };
    }, [wanted, language]);
    if (commands.length > 0)
        return {
            all: commands.map((command) => ({ kind: "command", command })),
            from: 0,
            isFirstSelected: text !== "/",
        };
    if (!word) return { all: [], from: 0, isFirstSelected: false };
    // French has a space before the colon, so "Allergie :non" is ordinary text.
    if (word.kind === ":") return { all: emoji, from: word.from, isFirstSelected: false };
    const people: Suggestion[] = client.messages
        .searchMembers(roomId, word.word, PEOPLE_MAX)
        .map(({ id, name, avatar }) => ({ kind: "person", mention: { id, name }, avatar }));
    if ("room".startsWith(word.word.toLowerCase()) && client.messages.mayMentionRoom(roomId)) {
        people.push({ kind: "person", mention: { id: "@room", name: t("composer.everybody") }, avatar: null });
    }
    return { all: people, from: word.from, isFirstSelected: word.word !== "" };
}
