/** The buttons that format the selected text. */
import { Bold, Code, Italic, List, Strikethrough, TextQuote } from "lucide-react";
import { IconButton } from "../../design/Button.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useTranslation } from "../useTranslation.ts";
import type { Style } from "./textEditing.ts";

const STYLES: readonly [Style, TranslationKey, typeof Bold][] = [
    ["bold", "composer.bold", Bold],
    ["italic", "composer.italic", Italic],
    ["strike", "composer.strike", Strikethrough],
    ["code", "composer.code", Code],
    ["quote", "composer.quote", TextQuote],
    ["list", "composer.list", List],
];

export default function StyleButtons({ onStyle }: { onStyle: (how: Style) => void }) {
    const t = useTranslation();

    return STYLES.map(([how, label, Icon]) => (
        <IconButton
            key={how}
            label={t(label)}
            onMouseDown={(event) => event.preventDefault()}
            onClick={() => onStyle(how)}
        >
            <Icon className="i s" aria-hidden="true" />
        </IconButton>
    ));
}
