/** Pastes files as attachments, and tables and rich text with their meaning. */
import { useEffect, useRef, useState, type ClipboardEvent, type KeyboardEvent } from "react";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import { logFailure, logged } from "../../model/failureLog.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";

export interface Pasted {
    rich: string;
    plain: string;
}

interface Pasting {
    /** The last text that was converted, until the field is empty. */
    pasted: Pasted | null;
    onKey(event: KeyboardEvent): void;
    onPaste(event: ClipboardEvent<HTMLTextAreaElement>): void;
}

/** Browsers insert line by line, which is slow for more. */
const UNDOABLE_MAX = 2_000;

let converter: typeof import("./paste/paste.ts") | undefined;
const load = async (): Promise<void> => {
    converter = await loadWithRetry(() => import("./paste/paste.ts")).catch(logged("usePaste"));
};

export function usePaste(isEmpty: boolean, attach: (files: Iterable<File>) => void): Pasting {
    const [pasted, setPasted] = useState<Pasted | null>(null);
    const wantsPlain = useRef(false);
    useEffect(() => void load(), []);
    useEffect(() => void (isEmpty && setPasted(null)), [isEmpty]);
    const onPaste: Pasting["onPaste"] = async (event) => {
        const { clipboardData, currentTarget: field } = event;
        const html = clipboardData.getData("text/html");
        const plain = clipboardData.getData("text/plain").replace(/\r\n?/g, "\n");
        const files = [...clipboardData.files];
        if (!html && files.length === 0 && (wantsPlain.current || !plain.includes("\t"))) return;

        event.preventDefault();
        if (files.length > 0 && plain === "") return attach(files);
        if (!converter) await load();

        let text = plain;
        try {
            if (converter!.standsForFiles(html, plain, files)) return attach(files);

            const warn = () => toasts.show({ title: t("composer.comparePasted") });
            const rich = converter!.convertClipboard(html, plain, warn);
            if (rich) {
                text = converter!.fitInto(field.value.slice(0, field.selectionStart), rich);
                setPasted({ rich, plain });
            }
        } catch (error) {
            logFailure("usePaste", error);
            toasts.show({ title: t("composer.pastedPlain") });
        }

        if (
            text.length < UNDOABLE_MAX &&
            document.activeElement === field &&
            document.execCommand("insertText", false, text)
        )
            return;
        field.setRangeText(text, field.selectionStart, field.selectionEnd, "end");
        field.dispatchEvent(new Event("input", { bubbles: true }));
    };
    const onKey = (event: KeyboardEvent): void => {
        wantsPlain.current = event.shiftKey && event.key.toLowerCase() === "v";
    };
    return { pasted, onPaste, onKey };
}
