/** All emoji by group, with a search. */
import { useEffect, useMemo, useState } from "react";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { findEmoji, loadEmoji, recentEmoji, recordEmoji, type Emoji } from "../data/emoji.ts";
import { SearchGrid } from "./SearchGrid.tsx";

const GROUPS: readonly [number, TranslationKey, string][] = [
    [0, "timeline.emojiFaces", "😀"],
    [1, "timeline.emojiPeople", "👋"],
    [3, "timeline.emojiNature", "🌿"],
    [4, "timeline.emojiFood", "🍎"],
    [5, "timeline.emojiTravel", "🚑"],
    [6, "timeline.emojiActivities", "⚽"],
    [7, "timeline.emojiObjects", "💡"],
    [8, "timeline.emojiSymbols", "❤️"],
    [9, "timeline.emojiFlags", "🏁"],
];
const COLUMNS = 9;
const RECENT = -1;

export default function EmojiPicker({ onPick }: { onPick: (emoji: string) => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const [all, setAll] = useState<readonly Emoji[]>([]);
    const [words, setWords] = useState("");
    const [group, setGroup] = useState(RECENT);
    useEffect(() => {
        let gone = false;
        void loadEmoji(language).then((emoji) => !gone && setAll(emoji));
        return () => {
            gone = true;
        };
    }, [language]);
    const recent = useMemo(recentEmoji, []);
    const shown = useMemo(() => {
        if (words.trim() !== "") return findEmoji(all, words, 120);
        if (group !== RECENT) return all.filter((one) => one.group === group);
        return recent.map((text) => all.find((one) => one.text === text) ?? { text, label: text });
    }, [all, words, group, recent]);
    const pick = (emoji: string): void => {
        recordEmoji(emoji);
        onPick(emoji);
    };
    return (
        <SearchGrid
            label={t("timeline.emojiFind")}
            words={words}
            columns={COLUMNS}
            className="all"
            onWords={setWords}
            onEnter={() => shown[0] && pick(shown[0].text)}
            tabs={
                <div className="groups" role="tablist">
                    <button
                        type="button"
                        role="tab"
                        aria-selected={group === RECENT && !words}
                        title={t("timeline.emojiRecent")}
                        aria-label={t("timeline.emojiRecent")}
                        onClick={() => {
                            setGroup(RECENT);
                            setWords("");
                        }}
                    >
                        🕘
                    </button>
                    {GROUPS.map(([number, label, picture]) => (
                        <button
                            key={number}
                            type="button"
                            role="tab"
                            aria-selected={group === number && !words}
                            title={t(label)}
                            aria-label={t(label)}
                            onClick={() => {
                                setGroup(number);
                                setWords("");
                            }}
                        >
                            {picture}
                        </button>
                    ))}
                </div>
            }
        >
            {shown.map((one, index) => (
                <button
                    key={one.text}
                    type="button"
                    tabIndex={index === 0 ? 0 : -1}
                    title={one.label}
                    aria-label={one.label}
                    onClick={() => pick(one.text)}
                >
                    {one.text}
                </button>
            ))}
            {shown.length === 0 && all.length > 0 && <p className="dim sm">{t("timeline.emojiNone")}</p>}
        </SearchGrid>
    );
}
