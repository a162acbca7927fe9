/** Adds files to a draft, and names those that it cannot take. */
import { type Attachment, isPhotoOrVideo } from "../../model/draft.ts";
import { formatSize } from "../../model/files.ts";
import { cleanName } from "../../model/names.ts";
import type { WritableStore } from "../../model/store.ts";
import { toasts } from "../../design/Toasts.tsx";
import { language, t } from "../../i18n/i18n.ts";

const ATTACHMENTS_MAX = 50;

function refuse(title: string, files: readonly File[]): void {
    if (files.length > 0) toasts.show({ title, text: files.map((file) => cleanName(file.name, "file")).join(", ") });
}

/** `most`: the server's limit. Larger files are refused immediately. */
export function addAttachments(
    cell: WritableStore<readonly Attachment[]>,
    files: Iterable<File>,
    most: number | null,
): void {
    const [before, given] = [cell.getSnapshot(), [...files]];
    const large = given.filter((file) => most !== null && file.size > most);
    const taken = given.filter((file) => !large.includes(file));
    refuse(t("composer.tooLarge", { size: formatSize(most, language.getSnapshot()) }), large);
    refuse(t("composer.tooMany", { most: ATTACHMENTS_MAX }), taken.splice(ATTACHMENTS_MAX - before.length));
    const keepsOriginals = before.some((attachment) => attachment.keepMetadata);
    cell.set([
        ...before,
        ...taken.map((file) => ({
            id: crypto.randomUUID(),
            file,
            keepMetadata: keepsOriginals && isPhotoOrVideo(file),
        })),
    ]);
}
