/** The file of an item. It is drawn once before it is accepted, so that nobody finds it broken in an emergency. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Name } from "../../../design/Name.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { logged } from "../../../model/failureLog.ts";
import { FILE_BYTES_MAX, FILE_TYPES, fileTypeOf } from "../../../model/folder.ts";
import { useTranslation } from "../../useTranslation.ts";
import { pagesOf } from "./filePages.ts";

/** A new file, one that is uploaded, or none. */
export type ChosenFile = File | Schemas["FolderFile"] | "checking" | null;

/** Returns the file with its real type, or why it is refused. */
async function check(file: File, freeBytes: number): Promise<File | TranslationKey> {
    if (file.size > FILE_BYTES_MAX) return "folder.fileTooLarge";

    const bytes = await file.arrayBuffer();
    const type = fileTypeOf(bytes);
    if (!type) return "folder.fileWrongType";
    if (file.size > freeBytes) return "folder.full";

    const checked = new File([bytes], file.name, { type });
    let pages = 0;
    for await (const _page of pagesOf(bytes)) pages += 1;
    return pages > 0 ? checked : "folder.fileBroken";
}

export function FileField({
    file,
    freeBytes,
    onChange,
}: {
    file: ChosenFile;
    freeBytes: number;
    onChange: (file: ChosenFile) => void;
}) {
    const t = useTranslation();
    const [error, setError] = useState<TranslationKey | null>(null);

    const choose = async (chosen: File | undefined): Promise<void> => {
        if (!chosen) return;
        onChange("checking");

        const result = await check(chosen, freeBytes).catch(logged("FileField", "folder.fileBroken" as const));
        setError(result instanceof File ? null : result);
        onChange(result instanceof File ? result : null);
    };

    if (file === "checking") return <p role="status">{t("folder.checking")}</p>;
    if (file)
        return (
            <div className="row folder-item">
                <Name of={file.name} className="grow b" />
                <Button size="small" onClick={() => onChange(null)}>
                    {t("alerts.remove")}
                </Button>
            </div>
        );

    return (
        <Field
            type="file"
            label={t("folder.file")}
            hint={t("folder.fileHint")}
            error={error && t(error)}
            accept={FILE_TYPES.join()}
            onChange={({ target }) => {
                void choose(target.files?.[0]);
                target.value = "";
            }}
        />
    );
}
