/** Says that a typed name notifies nobody, and offers the people who may be meant. */
import { AtSign } from "lucide-react";
import { Name } from "../../design/Name.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { ROOM, type Mention } from "../../model/mentions.ts";
import type { UnclearMention } from "../../model/typedMentions.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import type { Mentions } from "./useMentions.ts";

const SHOWN_MAX = 3;

interface Props {
    roomId: string;
    mentions: Mentions;
    /** The position of the name for which the list of suggestions is open. */
    suggestedAt: number | null;
    onChoose: (mention: Mention, instead: UnclearMention) => void;
}

export function MentionHint({ roomId, mentions: { unclear, isLoading }, suggestedAt, onChoose }: Props) {
    const t = useTranslation();
    const client = useClient();

    // "@room" overrides everybody's quiet hours, and may just mean "at room 12". So it is never taken as typed.
    const candidatesOf = ({ from, text, candidates }: UnclearMention): readonly Mention[] => {
        if (isLoading || from === suggestedAt) return [];
        const isRoom = text.toLowerCase() === ROOM && client.messages.mayMentionRoom(roomId);

        return isRoom ? [{ id: ROOM, name: t("composer.everybody") }] : candidates;
    };

    const wordsFor = ({ from }: UnclearMention): TranslationKey => {
        if (isLoading) return "composer.findingMention";
        return from === suggestedAt ? "composer.noMentionYet" : "composer.noMention";
    };

    // Screen readers must not repeat it with every letter of a name.
    return (
        <div className="mention-hints" role="status" aria-busy={suggestedAt !== null}>
            {unclear.slice(0, SHOWN_MAX).map((one) => (
                <div key={one.from} className="about">
                    <AtSign className="i s" aria-hidden="true" />
                    <b>{t(wordsFor(one), { name: one.text })}</b>
                    {candidatesOf(one).length > 0 && <span className="dim">{t("composer.didYouMean")}</span>}
                    {candidatesOf(one).map((candidate) => (
                        <button
                            key={candidate.id}
                            type="button"
                            className="chip"
                            onMouseDown={(event) => event.preventDefault()}
                            onClick={() => onChoose(candidate, one)}
                        >
                            <Name of={candidate.name} className="ell" />
                        </button>
                    ))}
                </div>
            ))}
        </div>
    );
}
