/** Creates or changes a webhook or a slash command. */
import { useId, useState } from "react";
import type { Hook, HookKind, IntegrationsApi, Schemas } from "../../client/integrations/api.ts";
import { Field } from "../../design/Field.tsx";
import { useTranslation } from "../useTranslation.ts";
import { Option, RequestDialog, secretsOf } from "./dialogs.tsx";

type Settings = Schemas["HookSettings"];

export const NEW_LABELS = {
    incoming: "hooks.newIncoming",
    outgoing: "hooks.newOutgoing",
    command: "hooks.newCommand",
} as const;

const ABOUT = {
    incoming: "hooks.aboutIncoming",
    outgoing: "hooks.aboutOutgoing",
    command: "hooks.aboutCommand",
} as const;

const DEFAULTS = {
    name: "",
    description: "",
    template: "",
    trigger: "",
    signed: false,
    mention_room: false,
    accept_unencrypted: false,
};

interface Props {
    kind: HookKind;
    /** The hook to change. */
    hook?: Hook;
    roomId?: string;
    encrypted?: boolean;
    onClose: () => void;
}

export function HookDialog({ kind, hook, roomId, encrypted, onClose }: Props) {
    const t = useTranslation();
    const [settings, setSettings] = useState<Settings>(hook?.settings ?? { ...DEFAULTS, kind });
    const [url, setUrl] = useState("");
    const isTakeover = kind === "incoming" && hook?.obstacle === "owner_left";
    const [replacesUrl, setReplacesUrl] = useState(true);
    const change = (part: Partial<Settings>): void => setSettings({ ...settings, ...part });
    const text = (key: "name" | "description" | "trigger") => ({
        value: settings[key],
        onChange: (event: { target: { value: string } }) => change({ [key]: event.target.value }),
    });
    const option = (key: "signed" | "mention_room" | "accept_unencrypted") => ({
        checked: !!settings[key],
        onChange: (checked: boolean) => change({ [key]: checked }),
    });
    const save = async (api: IntegrationsApi) => {
        if (!hook) return secretsOf(await api.create({ settings, url, room_id: roomId }));
        // The previous address ends before the hook starts again.
        const secrets = isTakeover && replacesUrl ? secretsOf(await api.replaceSecrets(hook.id, 0)) : null;
        const changed = await api.change(hook.id, { settings, url });
        return secrets ?? changed;
    };
    return (
        <RequestDialog
            title={hook?.settings.name ?? t(NEW_LABELS[kind])}
            label={t(hook ? "composer.save" : "hooks.create")}
            submit={save}
            onClose={onClose}
        >
            <p className="sm muted">{t(ABOUT[kind])}</p>
            <Field
                label={t("hooks.name")}
                required
                maxLength={60}
                {...(kind === "command" && { pattern: "[a-z0-9_\\-]+", hint: t("hooks.commandNameHint") })}
                {...text("name")}
            />
            {kind !== "incoming" && (
                <Field
                    label={t("hooks.target")}
                    type="url"
                    required={!hook}
                    placeholder="https://"
                    hint={hook && t("hooks.targetHint", { origin: hook.origin })}
                    value={url}
                    onChange={(event) => setUrl(event.target.value)}
                />
            )}
            {kind === "command" && <Field label={t("hooks.description")} maxLength={200} {...text("description")} />}
            {kind === "outgoing" && (
                <Field label={t("hooks.trigger")} hint={t("hooks.triggerHint")} maxLength={60} {...text("trigger")} />
            )}
            {kind === "incoming" && hook && (
                <Template
                    example={hook.example}
                    value={settings.template ?? ""}
                    onChange={(template) => change({ template })}
                />
            )}
            {kind === "incoming" && !hook && <Option label={t("hooks.signed")} {...option("signed")} />}
            {kind === "incoming" && <Option label={t("hooks.mentionRoom")} {...option("mention_room")} />}
            {kind === "incoming" && encrypted && (
                <Option label={t("hooks.acceptUnencrypted")} required {...option("accept_unencrypted")} />
            )}
            {isTakeover && (
                <Option label={t("hooks.replaceKnownUrl")} checked={replacesUrl} onChange={setReplacesUrl} />
            )}
        </RequestDialog>
    );
}

function Template(props: { example: Hook["example"]; value: string; onChange: (template: string) => void }) {
    const { example, value, onChange } = props;
    const t = useTranslation();
    const id = useId();
    return (
        <div className="field">
            <label htmlFor={id}>{t("hooks.template")}</label>
            <textarea
                id={id}
                className="in"
                rows={3}
                maxLength={1_000}
                aria-describedby={`${id}-hint`}
                value={value}
                onChange={(event) => onChange(event.target.value)}
            />
            <p className="hint" id={`${id}-hint`}>
                {t(example.length > 0 ? "hooks.templateFields" : "hooks.templateHint")}
            </p>
            <div className="row wrap hook-fields">
                {example.map(([pointer, sample]) => (
                    <button
                        key={pointer}
                        type="button"
                        className="chip"
                        onClick={() => onChange(`${value}${/\S$/.test(value) ? " " : ""}{${pointer}}`)}
                    >
                        <span className="ell">
                            {pointer.slice(1)}: {sample}
                        </span>
                    </button>
                ))}
            </div>
        </div>
    );
}
