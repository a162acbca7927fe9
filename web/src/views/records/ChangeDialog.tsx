/** Shows what a change would hide or destroy, before it is made, proposed or confirmed. */
import type { Change } from "../../client/compliance/api.ts";
import type { Schemas } from "../../client/compliance/status.ts";
import { FormDialog } from "../parts/controls.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { Consequences } from "./Consequences.tsx";
import { ContentRuleComparison } from "./ContentRuleFacts.tsx";
import { useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

interface Props {
    title: string;
    change: Change;
    /** The id of the proposal that the dialog confirms. */
    proposal?: string;
    onClose: () => void;
}

export function ChangeDialog({ title, change, proposal, onClose }: Props) {
    const t = useTranslation();
    const api = useRecords();
    const { value: preview, error } = useServerData(alertsApiOf, ["change preview", change], () => api.preview(change));
    const proposes = !proposal && preview?.needs_second_person !== false;
    return (
        <FormDialog
            title={title}
            label={t(proposal ? "alerts.confirm" : proposes ? "classes.propose" : "alerts.save")}
            critical={!proposes && preview !== null && preview.messages + preview.files > 0}
            disabled={!preview}
            submit={() => (proposal ? api.confirm(proposal) : api.change(change))}
            onClose={onClose}
        >
            <ErrorLine error={error} />
            {"save_content_rule" in change ? (
                <ContentRuleComparison change={change.save_content_rule} />
            ) : (
                preview &&
                ("release_hold" in change ? <Release preview={preview} /> : <Consequences preview={preview} />)
            )}
            {preview && proposes && <p className="muted">{t("records.needsSecond")}</p>}
        </FormDialog>
    );
}

function Release({ preview }: { preview: Schemas["Preview"] }) {
    const t = useTranslation();
    const { messages, rooms, files, is_partial } = preview;
    if (messages + files === 0 && !is_partial) return <p>{t("records.releaseNothing")}</p>;
    return (
        <>
            <p>{t("records.releaseEffect")}</p>
            <ul className="b">
                {messages > 0 && (
                    <li>{t("records.messagesIn", { count: messages, rooms: t("classes.rooms", { count: rooms }) })}</li>
                )}
                {files > 0 && <li>{t("records.files", { count: files })}</li>}
            </ul>
            {is_partial && <p>{t("classes.partial")}</p>}
        </>
    );
}
