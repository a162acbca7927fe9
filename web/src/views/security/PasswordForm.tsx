/** Changes the password. */
import type { PasswordProof } from "../../client/session/passwordProof.ts";
import { useState, type FormEvent } from "react";
import { changePassword, renewKeys } from "../../client/keyring/passwords.ts";
import { Button } from "../../design/Button.tsx";
import { Switch } from "../../design/Switch.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useClient } from "../ClientContext.ts";
import { PasswordField } from "../PasswordField.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

/** `current`: the current password, if the user has just entered it. `renews`: the keys are replaced too. */
export function PasswordForm({
    current,
    renews,
    onDone,
}: {
    current?: PasswordProof;
    renews?: boolean;
    onDone?: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const [one, setOne] = useState("");
    const [two, setTwo] = useState("");
    const [others, setOthers] = useState(true);
    const action = useAsyncAction();

    // A renewal can break off after the password has changed. The next attempt continues from there.
    const [changed, setChanged] = useState<{ password: string; proof: PasswordProof } | null>(null);
    const setPassword = async (): Promise<PasswordProof> => {
        if (changed?.password === one) return changed.proof;

        const proof = await changePassword(client, one, renews || others, changed?.proof ?? current);
        setChanged({ password: one, proof });
        return proof;
    };

    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();

        if (one !== two) return action.fail("settings.passwordsDiffer");
        if (!(await action.run(async () => void (await (renews ? renewKeys(client, setPassword) : setPassword())))))
            return;
        setChanged(null);
        setOne("");
        setTwo("");
        toasts.show({ title: t(renews ? "settings.keysRenewed" : "settings.passwordChanged") });
        onDone?.();
    };
    return (
        <form className="form" onSubmit={(event) => void submit(event)}>
            <PasswordField
                label={t("settings.newPassword")}
                name="new-password"
                autoComplete="new-password"
                value={one}
                onChange={(event) => setOne(event.target.value)}
            />
            <PasswordField
                label={t("settings.newPasswordAgain")}
                name="new-password-again"
                autoComplete="new-password"
                value={two}
                onChange={(event) => setTwo(event.target.value)}
                error={action.error && t(action.error)}
            />
            {changed && !action.busy && <p role="status">{t("settings.renewalBrokeOff")}</p>}
            {!renews && (
                <Switch
                    label={t("settings.signOutOthers")}
                    hint={t("settings.signOutOthersHint")}
                    checked={others}
                    onChange={setOthers}
                />
            )}
            <div>
                <Button
                    variant={onDone ? "primary" : undefined}
                    type="submit"
                    disabled={action.busy || one === "" || two === ""}
                    busy={action.busy}
                >
                    {t(renews ? "settings.renewKeys" : "settings.changePassword")}
                </Button>
            </div>
        </form>
    );
}
