/** Removes several people from the organisation in one step. */
import { useId, useRef, useState, type FormEvent } from "react";
import type { DirectoryUser } from "../../../client/rooms/roomActions.ts";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import { toasts } from "../../../design/Toasts.tsx";
import { toFailure } from "../../../client/failures.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { FormButtons } from "../../FormButtons.tsx";
import { PeoplePicker } from "../../people/PeoplePicker.tsx";
import { usePeopleChoice } from "../../people/usePeopleChoice.ts";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { Progress } from "../import/Progress.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";

export function RemovePeopleDialog({ onClose, onRemoved }: { onClose: () => void; onRemoved: () => void }) {
    const t = useTranslation();
    const admin = useAdminApi();
    const client = useClient();
    const form = useId();
    const people = usePeopleChoice();
    const { chosen, setChosen } = people;
    const [reason, setReason] = useState("");
    const [done, setDone] = useState<number | null>(null);
    const [refused, setRefused] = useState<readonly DirectoryUser[]>([]);
    const action = useAsyncAction();
    const stopped = useRef(false);
    const close = (): void => {
        // Those whose turn has not come yet stay.
        stopped.current = true;
        onClose();
    };
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (action.busy || chosen.length === 0 || !people.confirm()) return;
        const failed: DirectoryUser[] = [];
        let left = [...chosen];
        setRefused([]);
        const body = { reason: reason.trim() || null };
        await action.run(async () => {
            for (const [index, person] of chosen.entries()) {
                if (stopped.current) return;
                setDone(index);
                try {
                    const path = { user_id: person.id };
                    await admin.call("post", "/people/{user_id}/deactivate", { path, body });
                } catch (error) {
                    // Administrators cannot be removed; the others can.
                    if (toFailure(error).kind !== "forbidden") throw error;
                    failed.push(person);
                }
                left = left.filter((one) => one !== person);
            }
        });
        setDone(null);
        onRemoved();
        const removed = chosen.length - left.length - failed.length;
        if (removed > 0) toasts.show({ title: t("adminPeople.removed", { count: removed }) });
        setChosen([...left, ...failed]);
        setRefused(failed);
        if (!stopped.current && left.length + failed.length === 0) onClose();
    };
    return (
        <Dialog
            title={t("adminPeople.removeTitle")}
            closeLabel={t("shell.close")}
            onClose={close}
            footer={
                <FormButtons
                    form={form}
                    label={t("adminPeople.close")}
                    busy={action.busy}
                    disabled={chosen.length === 0}
                    critical
                    onCancel={close}
                />
            }
        >
            <form id={form} className="stack act-form" onSubmit={(event) => void submit(event)}>
                <p>{t("adminPeople.closeText")}</p>
                <PeoplePicker label={t("adminPeople.search")} choice={people} without={[client.session.userId]} />
                <Field
                    label={t("admin.reason")}
                    name="reason"
                    hint={t("admin.reasonHint")}
                    value={reason}
                    maxLength={400}
                    onChange={(event) => setReason(event.target.value)}
                />
                {done !== null && <Progress done={done} all={chosen.length} />}
                {refused.length > 0 && <ErrorText text={t("adminPeople.rightsFirst")} />}
                <ErrorLine error={action.error} />
            </form>
        </Dialog>
    );
}
