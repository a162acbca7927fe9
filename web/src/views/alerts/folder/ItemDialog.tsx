/** Publishes a new or changed item. */
import { useState } from "react";
import type { AlertsApi, Schemas, Target } from "../../../client/alerts/api.ts";
import type { PublishedItem } from "../../../client/folder/folderStore.ts";
import { fileUploader } from "../../../client/media/uploads.ts";
import { Field } from "../../../design/Field.tsx";
import { safeFileName } from "../../../model/files.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorText } from "../../ErrorLine.tsx";
import { FormDialog, Select } from "../../parts/controls.tsx";
import { TextArea } from "../../parts/TextArea.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { AudienceField } from "../compose/AudienceField.tsx";
import { FileField, type ChosenFile } from "./FileField.tsx";
import { ItemText } from "./ItemContent.tsx";
import { KIND_LABELS } from "./labels.ts";
import { useFolder } from "./useFolder.ts";

const TITLE_CHARS_MAX = 100;
const TEXT_CHARS_MAX = 10_000;
const KINDS = ["plan", "checklist", "numbers"] as const;
const AUDIENCE_KINDS: Target["kind"][] = ["everybody", "site", "department", "role", "group"];
const TEXT_LABELS = {
    plan: "folder.planText",
    checklist: "folder.checklistText",
    numbers: "folder.numbersText",
} as const;
const NEW_ITEM: Schemas["FolderItem"] = {
    kind: "plan",
    title: "",
    text: "",
    file: null,
    audience: [{ kind: "everybody" }],
};

interface Props {
    /** Empty for a new item. */
    before: Partial<PublishedItem>;
    choices: Schemas["Choices"] | null;
    freeBytes: number;
    onClose: () => void;
}

/** Choosing a site replaces "everybody", and the other way round. */
function narrowed(audience: Target[]): Target[] {
    return audience.at(-1)?.kind === "everybody"
        ? audience.slice(-1)
        : audience.filter(({ kind }) => kind !== "everybody");
}

export function ItemDialog({ before, choices, freeBytes, onClose }: Props) {
    const t = useTranslation();
    const { sdk, continuity } = useClient();
    const { updater } = useFolder();
    const [id] = useState(() => before.id ?? crypto.randomUUID());
    const [item, setItem] = useState(before.item ?? NEW_ITEM);
    const [file, setFile] = useState<ChosenFile>(before.file_missing ? null : (item.file ?? null));
    const isTooLong = [...(item.text ?? "")].length > TEXT_CHARS_MAX;

    const publish = async (api: AlertsApi): Promise<void> => {
        if (file === "checking") return;

        // Another attempt uses the same upload.
        const uploaded =
            file instanceof File
                ? { url: await fileUploader(sdk, continuity)(file), name: safeFileName(file.name) }
                : file;
        setFile(uploaded);

        await api.publishFolderItem(id, { ...item, title: item.title.trim(), file: uploaded });
        updater.schedule(0);
    };

    return (
        <FormDialog
            title={t(before.id ? "folder.edit" : "folder.newItem")}
            label={t("folder.publish")}
            disabled={file === "checking" || isTooLong || item.audience.length === 0}
            submit={publish}
            onClose={onClose}
        >
            <Field
                label={t("folder.title")}
                required
                maxLength={TITLE_CHARS_MAX}
                value={item.title}
                onChange={(event) => setItem({ ...item, title: event.target.value })}
            />
            <Select
                label={t("folder.kind")}
                value={item.kind}
                options={KINDS.map((kind) => [kind, t(KIND_LABELS[kind])] as const)}
                onChange={(kind) => setItem({ ...item, kind })}
            />
            <TextArea
                label={t(TEXT_LABELS[item.kind])}
                optional={file !== null}
                unlimited
                value={item.text ?? ""}
                onChange={(text) => setItem({ ...item, text })}
            />
            {isTooLong && <ErrorText text={t("folder.textTooLong", { number: TEXT_CHARS_MAX })} />}
            {item.kind === "numbers" && <ItemText {...item} />}
            <FileField file={file} freeBytes={freeBytes} onChange={setFile} />
            <p className="b">{t("folder.audience")}</p>
            <AudienceField
                audience={item.audience}
                choices={choices}
                kinds={AUDIENCE_KINDS}
                onChange={(audience) => setItem({ ...item, audience: narrowed(audience) })}
            />
            <p className="hint">{t("folder.publishHint")}</p>
        </FormDialog>
    );
}
