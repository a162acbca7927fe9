/** Creates an account, and shows the link that opens it. */
import { useId, useState, type FormEvent } from "react";
import type { Invitation } from "../../../client/admin/admin.ts";
import { isValidUsername } from "../../../model/admin/accounts.ts";
import { proposeUsername } from "../../../model/admin/usernames.ts";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { InvitationLink } from "./InvitationLink.tsx";
import { EXPIRY_MS, ExpiryChoice, type Expiry } from "./ExpiryChoice.tsx";

interface Props {
    onClose: () => void;
    onInvited: () => void;
}

export function InviteDialog({ onClose, onInvited }: Props) {
    const t = useTranslation();
    const [made, setMade] = useState<{ invitation: Invitation; name: string } | null>(null);
    if (!made)
        return (
            <Form
                onClose={onClose}
                onMade={(invitation, name) => {
                    setMade({ invitation, name });
                    onInvited();
                }}
            />
        );
    return (
        <Dialog
            title={t("adminPeople.handOverTitle", { name: made.name })}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={() => setMade(null)}>{t("adminPeople.inviteAnother")}</Button>
                    <Button variant="primary" onClick={onClose}>
                        {t("adminPeople.finished")}
                    </Button>
                </>
            }
        >
            <InvitationLink invitation={made.invitation} />
        </Dialog>
    );
}

const NAME_ERRORS: readonly (TranslationKey | null)[] = [
    "adminPeople.nameMissing",
    "errors.badName",
    "errors.nameTaken",
];

function Form({ onClose, onMade }: { onClose: () => void; onMade: (invitation: Invitation, name: string) => void }) {
    const t = useTranslation();
    const admin = useAdminApi();
    const form = useId();
    const [shown, setShown] = useState("");
    const [typed, setTyped] = useState<string | null>(null);
    const [life, setLife] = useState<Expiry>("week");
    const [rights, setRights] = useState(false);
    const action = useAsyncAction();
    const nameError = NAME_ERRORS.includes(action.error) ? action.error : null;
    const name = typed ?? proposeUsername(shown);
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (!isValidUsername(name)) return action.fail(name === "" ? "adminPeople.nameMissing" : "errors.badName");
        const body = {
            username: name,
            display_name: shown.trim() || null,
            administrator: rights,
            expires_in_ms: EXPIRY_MS[life],
        };
        await action.run(async () => onMade(await admin.call("post", "/people", { body }), shown.trim() || name));
    };
    return (
        <Dialog
            title={t("adminPeople.inviteTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" type="submit" form={form} busy={action.busy} disabled={action.busy}>
                        {t("adminPeople.makeLink")}
                    </Button>
                </>
            }
        >
            <form id={form} className="stack act-form" onSubmit={(event) => void submit(event)} noValidate>
                <p>{t("adminPeople.inviteText")}</p>
                <Field
                    label={t("adminPeople.shownName")}
                    name="shown-name"
                    autoFocus
                    autoComplete="off"
                    maxLength={100}
                    value={shown}
                    onChange={(event) => setShown(event.target.value)}
                />
                <Field
                    label={t("adminPeople.userName")}
                    name="user-name"
                    hint={t("adminPeople.userNameHint")}
                    error={nameError && t(nameError)}
                    autoComplete="off"
                    autoCapitalize="none"
                    spellCheck={false}
                    maxLength={200}
                    value={name}
                    onChange={(event) => setTyped(event.target.value.trim().toLowerCase())}
                />
                <ExpiryChoice value={life} onChange={setLife} />
                <label className="row check">
                    <input type="checkbox" checked={rights} onChange={(event) => setRights(event.target.checked)} />
                    <span>
                        {t("adminPeople.withRights")}
                        <span className="hint">{t("adminPeople.rightsHint")}</span>
                    </span>
                </label>
                <ErrorLine error={nameError ? null : action.error} />
            </form>
        </Dialog>
    );
}
