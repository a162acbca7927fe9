/** Asks for what will open a person's new keys, as far as their account needs it, and creates them. */
import { useState, type FormEvent, type ReactNode } from "react";
import { replaceKeys, resetKeys, type NewLock } from "../../client/keyring/newKeys.ts";
import { changePassword } from "../../client/keyring/passwords.ts";
import type { PasswordProof } from "../../client/session/passwordProof.ts";
import { Button } from "../../design/Button.tsx";
import { Switch } from "../../design/Switch.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { PASSPHRASE_MIN, type LockView } from "../../model/keyStatus.ts";
import { useClient } from "../ClientContext.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { PasswordField } from "../PasswordField.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

interface Props {
    /** This device is locked, so the person starts over without their earlier messages. */
    startsOver?: boolean;
    /** The current password, if the user has just entered it. */
    current?: PasswordProof;
    onDone: () => void;
}

/** Somebody who starts over keeps a password of their own. On their own device, a passphrase can wait. */
function secretToStartOver({ newLock, temporaryPassword }: LockView, isShared?: boolean): LockView["newLock"] | null {
    if (newLock === "password") return temporaryPassword ? newLock : null;
    return newLock === "passphrase" && isShared ? newLock : null;
}

/** What the form asks for depends on the account's locks, which are unknown for a moment after the page has loaded. */
export function NewKeysForm(props: Props): ReactNode {
    const { known } = useStore(useClient().keyring.unlocking);
    const { error } = useServerData(wholeClient, ["locks"], async ({ keyring }) => known || keyring.unlocking.update());

    return known ? <Form {...props} /> : <ErrorLine error={error} />;
}

function Form({ startsOver, current, onDone }: Props): ReactNode {
    const t = useTranslation();
    const client = useClient();
    const { backup, canDecryptBackup } = useStore(client.security);
    // The form must not change while it is being carried out.
    const [locks] = useState(client.keyring.unlocking.getSnapshot);
    const [passwordOpens, setPasswordOpens] = useState(true);
    const [one, setOne] = useState("");
    const [two, setTwo] = useState("");
    const action = useAsyncAction();

    const offered = startsOver ? secretToStartOver(locks, client.session.shared) : locks.newLock;
    const secret = offered === "directory" ? (passwordOpens ? null : "passphrase") : offered;
    const isPassword = secret === "password";

    // The work can break off after the password has changed. The next attempt continues from there.
    const [changed, setChanged] = useState<{ password: string; proof: PasswordProof } | null>(null);
    const setPassword = async (): Promise<PasswordProof> => {
        if (changed?.password === one) return changed.proof;

        const proof = await changePassword(client, one, true, changed?.proof ?? current);
        setChanged({ password: one, proof });
        return proof;
    };

    const create = async (): Promise<void> => {
        const lock: NewLock = isPassword ? { setPassword } : { current, passphrase: secret ? one : undefined };
        if (startsOver) return resetKeys(client, lock);

        const count = await replaceKeys(client, lock);
        const text = count > 0 ? t("settings.damagedKeys", { count }) : undefined;
        toasts.show({ title: t("settings.keysRenewed"), text });
    };

    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (secret === "passphrase" && one.length < PASSPHRASE_MIN) return action.fail("security.passphraseShort");
        if (secret && one !== two)
            return action.fail(isPassword ? "settings.passwordsDiffer" : "security.passphraseDiffers");
        if (await action.run(create)) onDone();
    };

    return (
        <form className="form" onSubmit={(event) => void submit(event)}>
            {!startsOver && <p>{t("settings.renewEffects")}</p>}
            {!startsOver && backup && !canDecryptBackup && !action.busy && (
                <p className="notice urgent">{t("settings.renewClosedBackup")}</p>
            )}
            {offered === "directory" && (
                <Switch
                    label={t("settings.passwordOpensKeys")}
                    hint={t("settings.passwordOpensKeysHint")}
                    checked={passwordOpens}
                    onChange={setPasswordOpens}
                />
            )}
            {secret && (
                <>
                    <PasswordField
                        label={t(isPassword ? "settings.newPassword" : "security.passphrase")}
                        hint={t(isPassword ? "settings.renewWithPassword" : "security.passphraseText")}
                        name={isPassword ? "new-password" : "passphrase"}
                        autoComplete="new-password"
                        value={one}
                        onChange={(event) => setOne(event.target.value)}
                    />
                    <PasswordField
                        label={t(isPassword ? "settings.newPasswordAgain" : "security.passphraseAgain")}
                        name={isPassword ? "new-password-again" : "passphrase-again"}
                        autoComplete="new-password"
                        value={two}
                        onChange={(event) => setTwo(event.target.value)}
                    />
                </>
            )}
            <ErrorLine error={action.error} />
            {changed && !action.busy && <p role="status">{t("settings.renewalBrokeOff")}</p>}
            <div>
                <Button
                    variant={startsOver ? "outline-critical" : "primary"}
                    type="submit"
                    disabled={action.busy || (secret !== null && (one === "" || two === ""))}
                    busy={action.busy}
                >
                    {t(startsOver ? "security.startOver" : "settings.renewKeys")}
                </Button>
            </div>
        </form>
    );
}
