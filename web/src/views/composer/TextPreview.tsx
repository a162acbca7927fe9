/** Shows a table or pasted text as its readers will see it. */
import { useDeferredValue, useMemo } from "react";
import { Button } from "../../design/Button.tsx";
import { formatMarkdown } from "../../model/markdown.ts";
import { CONTENT_BYTES_MAX } from "../../model/splitText.ts";
import { MessageText } from "../timeline/MessageText.tsx";
import { useTranslation } from "../useTranslation.ts";
import type { Pasted } from "./usePaste.ts";

export default function TextPreview({
    text,
    pasted,
    onText,
}: {
    text: string;
    pasted: Pasted | null;
    onText: (text: string) => void;
}) {
    const t = useTranslation();
    const settled = useDeferredValue(text.slice(0, CONTENT_BYTES_MAX).trimEnd());
    const formatted = useMemo(() => formatMarkdown(settled, [], true), [settled]);
    return (
        <section className="text-preview" aria-label={t("messages.preview")} tabIndex={0}>
            <div className="row sm">
                <b className="grow">{t("messages.preview")}</b>
                {pasted?.plain && text.includes(pasted.rich) && (
                    <Button
                        variant="plain"
                        size="small"
                        onClick={() => onText(text.replace(pasted.rich, () => pasted.plain))}
                    >
                        {t("messages.pastePlain")}
                    </Button>
                )}
            </div>
            <MessageText {...formatted} />
        </section>
    );
}
