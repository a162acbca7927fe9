/** The attachments of the message, above the text field. */
import { Crop, FileText, Film, Music, X } from "lucide-react";
import { useEffect, useState } from "react";
import type { Attachment } from "../../client/messages/drafts.ts";
import type { WritableStore } from "../../model/store.ts";
import { logged } from "../../model/failureLog.ts";
import { formatSize } from "../../model/files.ts";
import { IconButton } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { isPhotoOrVideo } from "../../model/draft.ts";
import { PhotoEditor } from "./PhotoEditor.tsx";
import { withoutMetadata } from "./prepareFile.ts";

const verdicts = new WeakMap<File, boolean>();

/** The names of the files from which the position cannot be removed. */
function useKeepingPosition(all: readonly Attachment[]): string[] {
    const [names, setNames] = useState<string[]>([]);
    useEffect(() => {
        let isCurrent = true;
        const examine = async (): Promise<void> => {
            for (const { file } of all)
                if (isCurrent && !verdicts.has(file))
                    verdicts.set(file, !(await withoutMetadata(file).catch(logged("AttachmentTiles"))));
            if (isCurrent) setNames(all.filter(({ file }) => verdicts.get(file)).map(({ file }) => file.name));
        };
        void examine();
        return () => {
            isCurrent = false;
        };
    }, [all]);
    return names;
}

function Tile({ file, onChange }: { file: File; onChange: (file: File | null) => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const [preview, setPreview] = useState<string | null>(null);
    const [isEditing, setEditing] = useState(false);
    useEffect(() => {
        if (!/^image\/(png|jpeg|gif|webp|avif)$/.test(file.type)) return;
        const url = URL.createObjectURL(file);
        setPreview(url);
        return () => URL.revokeObjectURL(url);
    }, [file]);
    const Icon = file.type.startsWith("video/") ? Film : file.type.startsWith("audio/") ? Music : FileText;
    return (
        <li className="tile">
            {preview ? <img src={preview} alt="" /> : <Icon className="i l" aria-hidden="true" />}
            <span className="tile-words">
                <Name of={file.name} className="ell" />
                <span className="xs dim">{formatSize(file.size, language)}</span>
            </span>
            {preview && (
                <IconButton label={t("messages.editPhoto")} onClick={() => setEditing(true)}>
                    <Crop className="i s" aria-hidden="true" />
                </IconButton>
            )}
            <IconButton label={t("messages.removeFile")} onClick={() => onChange(null)}>
                <X className="i s" aria-hidden="true" />
            </IconButton>
            {isEditing && <PhotoEditor file={file} onSave={onChange} onClose={() => setEditing(false)} />}
        </li>
    );
}

export default function AttachmentTiles({ tiles }: { tiles: WritableStore<readonly Attachment[]> }) {
    const t = useTranslation();
    const all = useStore(tiles);
    const keeping = useKeepingPosition(all);
    const photos = all.filter((tile) => isPhotoOrVideo(tile.file));
    const replace = (id: string, file: File | null): void =>
        tiles.set(
            tiles
                .getSnapshot()
                .flatMap((tile) => (tile.id !== id ? tile : file ? { ...tile, id: crypto.randomUUID(), file } : [])),
        );
    const keepOriginals = (keeps: boolean): void =>
        tiles.set(all.map((tile) => ({ ...tile, keepMetadata: keeps && photos.includes(tile) })));
    return (
        <>
            <ul className="tiles" aria-label={t("messages.attached")}>
                {all.map(({ id, file }) => (
                    <Tile key={id} file={file} onChange={(changed) => replace(id, changed)} />
                ))}
            </ul>
            {photos.length > 0 && (
                <label className="check original">
                    <input
                        type="checkbox"
                        checked={photos.every((tile) => tile.keepMetadata)}
                        onChange={(event) => keepOriginals(event.target.checked)}
                    />
                    <span>
                        {t("messages.original")} <span className="hint">{t("messages.originalHint")}</span>
                    </span>
                </label>
            )}
            {keeping.length > 0 && (
                <p className="about urgent ct" role="alert">
                    {t("messages.keepsPosition", { names: keeping.join(", ") })}
                </p>
            )}
        </>
    );
}
