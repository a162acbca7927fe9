/** The user's own profile: name, avatar, department, role, site, phone number and e-mail address. */
import { Camera } from "lucide-react";
import { useEffect, useId, useRef, useState, type ChangeEvent, type FormEvent } from "react";
import { People } from "../../client/people/people.ts";
import { WORK_FIELDS } from "../../model/colleagues.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import "../settings/settings.css";
import { resizeAvatar } from "./resizeAvatar.ts";

export interface ProfileFormProps {
    /** The form's id, for a button outside of it. */
    form?: string;
    onSaved: () => void;
    /** With the details of work, and a button. Otherwise, it asks for a name and a picture. */
    isComplete?: boolean;
}

type WorkField = keyof typeof WORK_FIELDS;
const NO_WORK: Record<WorkField, string> = { department: "", role: "", site: "", phone: "", extension: "", email: "" };
const WORK_INPUTS: readonly { field: WorkField; label: TranslationKey; hint?: TranslationKey }[] = [
    { field: "department", label: "settings.department" },
    { field: "role", label: "settings.role", hint: "settings.roleHint" },
    { field: "site", label: "settings.site" },
    { field: "phone", label: "settings.phone", hint: "settings.phoneHint" },
    { field: "extension", label: "settings.extension", hint: "settings.extensionHint" },
    { field: "email", label: "settings.email" },
];

/** The stored values, and those that the user has changed. */
function useWorkProfile() {
    const client = useClient();
    const [stored, setStored] = useState(NO_WORK);
    const [typed, setTyped] = useState<Partial<Record<WorkField, string>>>({});
    useEffect(() => {
        let here = true;
        new People(client.sdk).fetchProfile(client.session.userId).then(
            ({ department, role, site, phone, extension, email }) =>
                here && setStored({ department, role, site, phone, extension, email }),
            () => undefined,
        );
        return () => {
            here = false;
        };
    }, [client]);
    const values = { ...stored, ...typed };
    const changed = WORK_INPUTS.map((one) => one.field).filter((field) => values[field].trim() !== stored[field]);
    const save = async (): Promise<void> => {
        for (const field of changed)
            await client.account.setProfileField(WORK_FIELDS[field], values[field].trim() || null);
        setStored({ ...stored, ...typed });
        setTyped({});
    };
    const change = (field: WorkField, value: string): void => setTyped({ ...typed, [field]: value });
    return { values, changed: changed.length > 0, change, save };
}

export function ProfileForm({ form, onSaved, isComplete }: ProfileFormProps) {
    const t = useTranslation();
    const { account, me } = useClient();
    const mine = useStore(me);
    // Null until the user types, because the current name may be loaded later.
    const [typed, setTyped] = useState<string | null>(null);
    const name = typed ?? mine.name;
    const work = useWorkProfile();
    const action = useAsyncAction();
    const file = useRef<HTMLInputElement>(null);
    const own = useId();
    const choose = async (event: ChangeEvent<HTMLInputElement>): Promise<void> => {
        const [chosen] = event.target.files ?? [];
        event.target.value = "";
        if (!chosen) return;
        const picture = await resizeAvatar(chosen);
        if (!picture) return action.fail("errors.notPicture");
        await action.run(() => account.setAvatar(picture));
    };
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        const wanted = name.trim();
        if (wanted === "") return action.fail("settings.nameEmpty");
        const saved = await action.run(async () => {
            if (wanted !== mine.name) await account.setName(wanted);
            await work.save();
        });
        if (saved) onSaved();
    };
    return (
        <form id={form ?? own} className="form" onSubmit={(event) => void submit(event)}>
            <div className="row picture-row">
                <MxcAvatar id={mine.id} name={mine.name} mxc={mine.avatar} size="xl" />
                <div className="stack">
                    <input
                        ref={file}
                        type="file"
                        accept="image/png,image/jpeg,image/webp,image/gif"
                        hidden
                        onChange={(event) => void choose(event)}
                    />
                    <Button onClick={() => file.current?.click()} disabled={action.busy}>
                        <Camera className="i" aria-hidden="true" />
                        {t("settings.choosePicture")}
                    </Button>
                    {mine.avatar && (
                        <Button
                            variant="plain"
                            size="small"
                            className="flush"
                            onClick={() => void action.run(() => account.setAvatar(null))}
                        >
                            {t("settings.removePicture")}
                        </Button>
                    )}
                </div>
            </div>
            <Field
                label={t("settings.name")}
                name="displayname"
                hint={t("settings.nameHint", { address: mine.id })}
                value={name}
                maxLength={80}
                autoComplete="name"
                onChange={(event) => setTyped(event.target.value)}
                error={action.error && t(action.error)}
            />
            {isComplete &&
                WORK_INPUTS.map(({ field, label, hint }) => (
                    <Field
                        key={field}
                        label={t(label)}
                        name={field}
                        hint={hint && t(hint)}
                        type={field === "phone" || field === "extension" ? "tel" : field === "email" ? "email" : "text"}
                        value={work.values[field]}
                        maxLength={field === "phone" ? 50 : 80}
                        onChange={(event) => work.change(field, event.target.value)}
                    />
                ))}
            {isComplete && (
                <div>
                    <Button
                        variant="primary"
                        type="submit"
                        disabled={action.busy || (name.trim() === mine.name && !work.changed)}
                        busy={action.busy}
                    >
                        {t("settings.save")}
                    </Button>
                </div>
            )}
        </form>
    );
}
