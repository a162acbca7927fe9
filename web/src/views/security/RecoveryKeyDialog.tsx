/** Shows the new recovery key, and asks for one of its groups. The user can choose a passphrase instead. */
import { useEffect, useId, useState, type FormEvent, type ReactNode } from "react";
import { PASSPHRASE_MIN, signInUnlocks } from "../../model/keyStatus.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useClient } from "../ClientContext.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { PasswordField } from "../PasswordField.tsx";
import { useTranslation } from "../useTranslation.ts";
import { keyGroups, RecoveryKey } from "./RecoveryKey.tsx";

type GeneratedKey = Awaited<ReturnType<ReturnType<typeof useClient>["security"]["createRecoveryKey"]>>;

interface Props {
    /** The number of the step, if further ones follow. */
    aside?: ReactNode;
    onDone: () => void;
    /** Called when the user closes the dialog without saving a key. */
    onLater: () => void;
}

export function RecoveryKeyDialog(props: Props) {
    // Somebody who needs it at every sign-in is better off with words.
    const locks = useClient().keyring.unlocking.getSnapshot();
    const [own, setOwn] = useState(!signInUnlocks(locks) && (!locks.canAddPassword || locks.newLock === "passphrase"));
    return own ? (
        <PassphraseDialog {...props} onBack={() => setOwn(false)} />
    ) : (
        <ShownKeyDialog {...props} onPassphrase={() => setOwn(true)} />
    );
}

function ShownKeyDialog({ aside, onDone, onLater, onPassphrase }: Props & { onPassphrase: () => void }) {
    const t = useTranslation();
    const { security, keyring } = useClient();
    const action = useAsyncAction();
    const [key, setKey] = useState<GeneratedKey | null>(null);
    const [typed, setTyped] = useState("");
    const [asked] = useState(() => Math.floor(Math.random() * 12));
    const form = useId();
    useEffect(() => void security.createRecoveryKey().then(setKey), [security]);
    const text = key?.encodedPrivateKey ?? "";
    const right = text !== "" && typed.trim() === keyGroups(text)[asked];
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (!key || !right) return;
        if (await action.run(() => keyring.saveRecoveryKey(key))) {
            toasts.show({ title: t("security.keyKept") });
            onDone();
        }
    };
    return (
        <Dialog
            title={t("security.keyTitle")}
            closeLabel={t("shell.close")}
            onClose={onLater}
            aside={aside}
            footer={
                <>
                    <Button variant="plain" className="first" onClick={onLater}>
                        {t("security.later")}
                    </Button>
                    <Button
                        variant="primary"
                        type="submit"
                        form={form}
                        disabled={!right || action.busy}
                        busy={action.busy}
                    >
                        {action.busy ? t("security.keeping") : t(aside ? "security.next" : "security.done")}
                    </Button>
                </>
            }
        >
            <p>{t("security.keyText")}</p>
            {text !== "" && <RecoveryKey text={text} />}
            <form id={form} onSubmit={(event) => void submit(event)}>
                <Field
                    label={t("security.typeGroup", { number: asked + 1 })}
                    className="in mono group"
                    autoComplete="off"
                    autoCapitalize="none"
                    spellCheck={false}
                    maxLength={8}
                    value={typed}
                    onChange={(event) => setTyped(event.target.value)}
                    error={
                        action.error
                            ? t(action.error)
                            : typed.trim().length >= 4 && !right
                              ? t("security.groupWrong", { number: asked + 1 })
                              : null
                    }
                />
            </form>
            <p>
                <Button variant="plain" size="small" className="flush" onClick={onPassphrase}>
                    {t("security.usePassphrase")}
                </Button>
            </p>
        </Dialog>
    );
}

function PassphraseDialog({ aside, onDone, onLater, onBack }: Props & { onBack: () => void }) {
    const t = useTranslation();
    const { security, keyring } = useClient();
    const action = useAsyncAction();
    const [one, setOne] = useState("");
    const [two, setTwo] = useState("");
    const form = useId();
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (one.length < PASSPHRASE_MIN) return action.fail("security.passphraseShort");
        if (one !== two) return action.fail("security.passphraseDiffers");
        if (await action.run(async () => keyring.saveRecoveryKey(await security.createRecoveryKey(one)))) {
            toasts.show({ title: t("security.passphraseKept") });
            onDone();
        }
    };
    return (
        <Dialog
            title={t("security.passphraseTitle")}
            closeLabel={t("shell.close")}
            onClose={onLater}
            aside={aside}
            footer={
                <>
                    <Button variant="plain" className="first" onClick={onBack}>
                        {t("security.useKey")}
                    </Button>
                    <Button variant="primary" type="submit" form={form} disabled={action.busy} busy={action.busy}>
                        {action.busy ? t("security.keeping") : t(aside ? "security.next" : "security.done")}
                    </Button>
                </>
            }
        >
            <form id={form} onSubmit={(event) => void submit(event)} className="form">
                <p>{t("security.passphraseText")}</p>
                <PasswordField
                    label={t("security.passphrase")}
                    autoComplete="new-password"
                    autoFocus
                    hint={t("security.passphraseHint")}
                    value={one}
                    onChange={(event) => setOne(event.target.value)}
                />
                <PasswordField
                    label={t("security.passphraseAgain")}
                    autoComplete="new-password"
                    value={two}
                    onChange={(event) => setTwo(event.target.value)}
                    error={action.error && t(action.error)}
                />
            </form>
        </Dialog>
    );
}
