/** The rule that gives each matching group a room. */
import { useState } from "react";
import { adminApiOf } from "../../../client/admin/admin.ts";
import { Button } from "../../../design/Button.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { useAdminApi, useDebounced } from "../parts/useAdminApi.ts";

const patternsOf = (text: string): string[] => text.split("\n").filter((line) => line.trim() !== "");

export function RoomRule() {
    const t = useTranslation();
    const [isEditing, setEditing] = useState(false);
    const { value, error, load } = useServerData(adminApiOf, ["room rule"], (admin) =>
        admin.call("get", "/directory/room_rule"),
    );

    return (
        <section className="dir-section" aria-label={t("adminDirectory.roomRule")}>
            <div className="row">
                <h2 className="grow">{t("adminDirectory.roomRule")}</h2>
                <Button size="small" disabled={!value} onClick={() => setEditing(true)}>
                    {t("adminDirectory.editRoomRule")}
                </Button>
            </div>
            <ErrorLine error={error} />
            {value && (
                <p className="sm muted adm-about dir-text">
                    {value.patterns.length > 0
                        ? t("adminDirectory.roomRuleOn", { patterns: value.patterns.join(", ") })
                        : t("adminDirectory.roomRuleOff")}
                </p>
            )}
            {value && isEditing && (
                <RuleDialog patterns={value.patterns} onDone={() => void load()} onClose={() => setEditing(false)} />
            )}
        </section>
    );
}

function RuleDialog({ patterns, onDone, onClose }: { patterns: string[]; onDone: () => void; onClose: () => void }) {
    const t = useTranslation();
    const admin = useAdminApi();
    const [text, setText] = useState(patterns.join("\n"));
    const previewed = useDebounced(text);
    const { value: preview, error } = useServerData(adminApiOf, ["room rule preview", previewed], (api) =>
        api.call("put", "/directory/room_rule", { body: { patterns: patternsOf(previewed), dry_run: true } }),
    );

    return (
        <ActionDialog
            title={t("adminDirectory.roomRule")}
            effect={t("adminDirectory.roomRuleText")}
            confirmLabel={t("admin.save")}
            doneMessage={t("adminDirectory.rulesSaved")}
            asksReason={false}
            disabled={!preview || previewed !== text}
            run={() => admin.call("put", "/directory/room_rule", { body: { patterns: patternsOf(text) } })}
            onDone={onDone}
            onClose={onClose}
        >
            <label className="field">
                <span className="lab">{t("adminDirectory.patterns")}</span>
                <textarea
                    className="in"
                    name="patterns"
                    rows={4}
                    value={text}
                    onChange={(event) => setText(event.target.value)}
                />
                <span className="hint">{t("adminDirectory.patternsHint")}</span>
            </label>
            <ErrorLine error={error} />
            {preview && (
                <p className="notice dir-text" role="status">
                    {t("adminDirectory.newRooms", { count: preview.waiting })} <bdi>{preview.names.join(", ")}</bdi>
                    {preview.waiting > preview.names.length && " …"}
                </p>
            )}
        </ActionDialog>
    );
}
