/** The text and the pages of an item, on the screen and on paper. */
import type { Schemas } from "../../../client/alerts/api.ts";
import type { PublishedItem } from "../../../client/folder/folderStore.ts";
import { linesOf } from "../../../model/folder.ts";
import { splitAtNumbers } from "../../../model/phoneNumbers.ts";
import { phoneUrl } from "../../../model/organisation.ts";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Name } from "../../../design/Name.tsx";
import { AsOf } from "../offline/AsOf.tsx";
import { KIND_LABELS } from "./labels.ts";
import type { DrawnFiles } from "./useFilePages.ts";

export function ItemFacts({ item, published_at, file_missing, origin }: PublishedItem) {
    const t = useTranslation();
    const language = useLanguage();

    return (
        <>
            <p className="sm muted">
                {t(KIND_LABELS[item.kind])} · {t("folder.publishedAt", { time: dateAndTime(published_at, language) })}
            </p>
            {origin && (
                <p className="sm muted">
                    <Name of={origin.name} /> · <AsOf time={origin.copied_at} />
                </p>
            )}
            {file_missing && <ErrorLine error="folder.fileMissing" />}
        </>
    );
}

export function ItemText({ kind, text }: Pick<Schemas["FolderItem"], "kind" | "text">) {
    if (!text) return null;
    if (kind === "plan")
        return (
            <p className="folder-text" dir="auto">
                <span className="lines">{text}</span>
            </p>
        );

    return (
        <ul className={`folder-lines folder-${kind}`}>
            {[...linesOf(text).entries()].map(([index, line]) => (
                <li key={index} dir="auto">
                    {kind === "numbers" ? <NumberLine line={line} /> : line}
                </li>
            ))}
        </ul>
    );
}

function NumberLine({ line }: { line: string }) {
    return [...splitAtNumbers(line).entries()].map(([index, { text, number }]) =>
        number ? (
            <a key={index} href={phoneUrl(number)} dir="ltr">
                {text}
            </a>
        ) : (
            text
        ),
    );
}

export function ItemPages({ file, drawn }: { file: Schemas["FolderFile"]; drawn: DrawnFiles }) {
    const t = useTranslation();
    const pages = drawn.pages.filter(({ fileUrl }) => fileUrl === file.url);

    return (
        <>
            <ErrorLine error={drawn.errors[file.url] ?? null} />
            {pages.map(({ pictureUrl, text, notes }) => (
                <figure key={pictureUrl} className="folder-page">
                    <img src={pictureUrl} alt={text || file.name} />
                    {notes.map((note) => (
                        <p key={note} className="al-note urgent folder-text">
                            {t("folder.comment", { text: note })}
                        </p>
                    ))}
                </figure>
            ))}
            {!drawn.isDone && <p role="status">{t("folder.loading")}</p>}
        </>
    );
}
