/** The buttons below the message field: formatting, mention, emoji. */
import { AtSign, Smile, Type } from "lucide-react";
import { Suspense, useState, type RefObject } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { IconButton } from "../../design/Button.tsx";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { lazy } from "../lazy.tsx";
import { overlay, anchorAt } from "../timeline/overlays.ts";
import { useTranslation } from "../useTranslation.ts";
import type { ComposerText } from "./useComposer.ts";
import { replaceRange, toggleStyle, type Style } from "./textEditing.ts";

const StyleButtons = lazy(() => import("./StyleButtons.tsx"));

/** Sets the caret after the field shows the new text. */
function setSelection(field: HTMLTextAreaElement, from: number, to = from): void {
    field.focus();
    requestAnimationFrame(() => field.setSelectionRange(from, to));
}

export function applyStyle(field: HTMLTextAreaElement, writing: ComposerText, how: Style): void {
    const done = toggleStyle({ text: writing.text, from: field.selectionStart, to: field.selectionEnd }, how);
    writing.change(done.text, done.to);
    setSelection(field, done.from, done.to);
}

function insert(field: HTMLTextAreaElement, writing: ComposerText, text: string): void {
    const done = replaceRange(writing.text, field.selectionStart, field.selectionEnd, text);
    writing.change(done.text, done.caret);
    setSelection(field, done.caret);
}

/** Opens the emoji and stickers. */
export function openEmoji(
    button: Element,
    field: RefObject<HTMLTextAreaElement | null>,
    writing: ComposerText,
    { roomId, threadId }: Timeline,
): void {
    overlay.set({
        kind: "emoji",
        anchor: anchorAt(button),
        align: "start",
        pick: (emoji) => field.current && insert(field.current, writing, emoji),
        stickers: { roomId, threadId },
    });
}

interface Props {
    writing: ComposerText;
    field: RefObject<HTMLTextAreaElement | null>;
    timeline: Timeline;
    children?: React.ReactNode;
}

export function ComposerTools({ writing, field, timeline, children }: Props) {
    const t = useTranslation();
    const [formats, setFormats] = useState(false);
    return (
        <div className="row tight" role="toolbar" aria-label={t("composer.tools")}>
            {children}
            <IconButton
                label={t("composer.format")}
                on={formats}
                aria-expanded={formats}
                onClick={() => setFormats(!formats)}
            >
                <Type className="i" aria-hidden="true" />
            </IconButton>
            {formats && (
                <ErrorBoundary of="layer">
                    <Suspense fallback={null}>
                        <StyleButtons onStyle={(how) => field.current && applyStyle(field.current, writing, how)} />
                    </Suspense>
                </ErrorBoundary>
            )}
            <IconButton
                label={t("composer.mention")}
                onClick={() =>
                    field.current &&
                    insert(
                        field.current,
                        writing,
                        /(^|\s)$/.test(writing.text.slice(0, field.current.selectionStart)) ? "@" : " @",
                    )
                }
            >
                <AtSign className="i" aria-hidden="true" />
            </IconButton>
            <IconButton
                label={t("composer.emoji")}
                aria-haspopup="dialog"
                onClick={(event) => openEmoji(event.currentTarget, field, writing, timeline)}
            >
                <Smile className="i" aria-hidden="true" />
            </IconButton>
        </div>
    );
}
