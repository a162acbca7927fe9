/**
 * Suggests users after "@", emoji after ":" and commands after "/". Arrow keys select one, Enter or Tab inserts it, Escape
 * closes the list.
 */
import { Users } from "lucide-react";
import { useEffect, useState } from "react";
import type { Command } from "../../client/integrations/commands.ts";
import type { Mention } from "../../model/compose.ts";
import { Name } from "../../design/Name.tsx";
import { useClient } from "../ClientContext.ts";
import type { Emoji } from "../data/emoji.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { PersonLine } from "../people/PersonLine.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { suggestionTrigger } from "./textEditing.ts";
import { useAllMembers } from "../data/useAllMembers.ts";

export type Suggestion =
    | { kind: "person"; mention: Mention; avatar: string | null }
    | { kind: "emoji"; emoji: Emoji }
    | { kind: "command"; command: Command };

const PEOPLE_MAX = 6;
const EMOJI_MAX = 7;

/** The suggestions for the word before the caret. `begun`: the word has more than its first character. */
export function useSuggestions(
    roomId: string,
    text: string,
    caret: number,
    commands: readonly Command[],
): { all: readonly Suggestion[]; from: number; begun: boolean } {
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
            .then((found) => !gone && setEmoji(found.map((one) => ({ kind: "emoji", emoji: one }))));
        return () => {
            gone = true;
        };
    }, [wanted, language]);
    if (commands.length > 0)
        return { all: commands.map((command) => ({ kind: "command", command })), from: 0, begun: text !== "/" };
    if (!word) return { all: [], from: 0, begun: false };
    if (word.kind === ":") return { all: emoji, from: word.from, begun: true };
    const people: Suggestion[] = client.messages
        .searchMembers(roomId, word.word, PEOPLE_MAX)
        .map(({ id, name, avatar }) => ({ kind: "person", mention: { id, name }, avatar }));
    if ("room".startsWith(word.word.toLowerCase()) && client.messages.mayMentionRoom(roomId)) {
        people.push({ kind: "person", mention: { id: "@room", name: t("composer.everybody") }, avatar: null });
    }
    return { all: people, from: word.from, begun: word.word !== "" };
}

export function Suggestions({
    id,
    all,
    at,
    onSelect,
}: {
    id: string;
    all: readonly Suggestion[];
    at: number;
    onSelect: (one: Suggestion) => void;
}) {
    const t = useTranslation();
    if (all.length === 0) return null;
    return (
        <ul className="suggest" role="listbox" id={id} aria-label={t("composer.suggestions")}>
            {all.map((one, index) => (
                <li
                    key={
                        one.kind === "emoji"
                            ? one.emoji.text
                            : one.kind === "command"
                              ? one.command.name
                              : one.mention.id
                    }
                    id={`${id}-${index}`}
                    role="option"
                    aria-selected={index === at}
                    onPointerDown={(event) => {
                        event.preventDefault();
                        onSelect(one);
                    }}
                >
                    {one.kind === "emoji" ? (
                        <>
                            <span className="pic">{one.emoji.text}</span> {one.emoji.label}{" "}
                            <span className="xs dim end">:{one.emoji.short}:</span>
                        </>
                    ) : one.kind === "command" ? (
                        <>
                            <span className="mono">/{one.command.name}</span>{" "}
                            <span className="xs dim end ell">{one.command.description}</span>
                        </>
                    ) : one.mention.id === "@room" ? (
                        <>
                            <Users className="i" aria-hidden="true" /> {one.mention.name}{" "}
                            <span className="xs dim end">@room</span>
                        </>
                    ) : (
                        <>
                            <MxcAvatar id={one.mention.id} name={one.mention.name} mxc={one.avatar} size="x" />{" "}
                            <Name of={one.mention.name} className="ell" />{" "}
                            <PersonLine userId={one.mention.id} className="xs dim end ell" />
                        </>
                    )}
                </li>
            ))}
        </ul>
    );
}
