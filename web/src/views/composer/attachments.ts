/** The attachments of each room and thread, until they are sent. */
import { formatSize } from "../../model/files.ts";
import { cleanName } from "../../model/names.ts";
import { WritableStore } from "../../model/store.ts";
import { toasts } from "../../design/Toasts.tsx";
import { language, t } from "../../i18n/i18n.ts";

export interface Attachment {
    id: number;
    file: File;
    /** A blob URL, for images. */
    preview: string | null;
    /** Sent without removing location, time and camera. */
    keepMetadata: boolean;
}

const byComposer = new Map<string, WritableStore<readonly Attachment[]>>();
const ATTACHMENTS_MAX = 20;
let nextId = 1;

export function attachmentsOf(roomId: string, threadId: string | null): WritableStore<readonly Attachment[]> {
    const key = `${roomId} ${threadId ?? ""}`;
    let cell = byComposer.get(key);
    if (!cell) {
        cell = new WritableStore<readonly Attachment[]>([]);
        byComposer.set(key, cell);
    }
    return cell;
}

/** `most`: the server's limit. Larger files are refused immediately. */
export function addAttachments(
    cell: WritableStore<readonly Attachment[]>,
    files: Iterable<File>,
    most: number | null,
): void {
    const keepMetadata = cell.getSnapshot().some((attachment) => attachment.keepMetadata);
    const given = [...files];
    const large = given.filter((file) => most !== null && file.size > most);
    if (large.length > 0 && most !== null)
        toasts.show({
            title: t("composer.tooLarge", { size: formatSize(most, language.getSnapshot()) }),
            text: large.map((file) => cleanName(file.name, "file")).join(", "),
        });
    const added = given
        .filter((file) => !large.includes(file))
        .map((file) => ({
            id: nextId++,
            file,
            keepMetadata: keepMetadata && hasRemovableMetadata(file.type),
            preview: /^image\/(png|jpeg|gif|webp|avif)$/.test(file.type) ? URL.createObjectURL(file) : null,
        }));
    cell.set([...cell.getSnapshot(), ...added].slice(0, ATTACHMENTS_MAX));
}

/** Location, time and camera are removed from these types. */
export function hasRemovableMetadata(type: string): boolean {
    return /^image\/(jpeg|png|webp)$/.test(type);
}

export function setKeepMetadata(cell: WritableStore<readonly Attachment[]>, keepMetadata: boolean): void {
    cell.set(
        cell
            .getSnapshot()
            .map((tile) => ({ ...tile, keepMetadata: keepMetadata && hasRemovableMetadata(tile.file.type) })),
    );
}

export function removeAttachment(cell: WritableStore<readonly Attachment[]>, id: number): void {
    for (const tile of cell.getSnapshot()) if (tile.id === id && tile.preview) URL.revokeObjectURL(tile.preview);
    cell.set(cell.getSnapshot().filter((tile) => tile.id !== id));
}
