/** How a person can sign in, and what an administrator can do if they cannot. */
import { useId, useState, type FormEvent } from "react";
import { fetchSignInWays, removeIdentity, resetFactors } from "../../../client/session/signInApi.ts";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import { useClient } from "../../ClientContext.ts";
import { OneTimeCodeDialog } from "../../security/OneTimeCodeDialog.tsx";
import { useSignInOptions } from "../../signin/useSignInOptions.ts";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

export function SignInWays({ userId }: { userId: string }) {
    const t = useTranslation();
    const { sdk, session } = useClient();
    const hasPages = Boolean(useSignInOptions()?.origins.length);
    const { value: ways, load } = useServerData(adminApiOf, ["sign-in ways", userId], () =>
        fetchSignInWays(sdk, userId),
    );
    const [dialog, setDialog] = useState<"code" | "reset" | number | null>(null);
    const hasFactors = ways !== null && (ways.passkeys > 0 || ways.authenticator_app);
    if (!ways || (!hasPages && !hasFactors)) return null;
    const close = (): void => {
        setDialog(null);
        void load();
    };
    const identity = typeof dialog === "number" ? ways.identities[dialog] : undefined;
    const list = [
        ...ways.identities.map((identity) => identity.provider),
        ways.passkeys > 0 && t("security.passkeyCount", { count: ways.passkeys }),
        ways.authenticator_app && t("security.authenticatorApp"),
        !hasFactors && t("security.noSecondStep"),
    ];
    return (
        <div className="stack">
            <h4>{t("security.waysTitle")}</h4>
            <p className="sm">{list.filter(Boolean).join(" · ")}</p>
            {userId !== session.userId && (
                <div className="row wrap">
                    {hasPages && (
                        <Button size="small" onClick={() => setDialog("code")}>
                            {t("security.oneTimeCode")}
                        </Button>
                    )}
                    {hasFactors && (
                        <Button size="small" onClick={() => setDialog("reset")}>
                            {t("security.resetFactors")}
                        </Button>
                    )}
                    {ways.identities.map(({ provider, issuer, subject }, index) => (
                        <Button key={`${issuer} ${subject}`} size="small" onClick={() => setDialog(index)}>
                            {t("adminDirectory.removeIdentity", { provider })}
                        </Button>
                    ))}
                </div>
            )}
            {dialog === "code" && <OneTimeCodeDialog userId={userId} onClose={close} />}
            {dialog === "reset" && <ResetDialog userId={userId} onClose={close} />}
            {identity && (
                <ActionDialog
                    title={t("adminDirectory.removeIdentity", { provider: identity.provider })}
                    effect={t("adminDirectory.removeIdentityText")}
                    confirmLabel={t("adminDirectory.removeIdentityNow")}
                    doneMessage={t("adminDirectory.identityRemoved")}
                    asksReason={false}
                    run={() => removeIdentity(sdk, userId, identity)}
                    onClose={close}
                />
            )}
        </div>
    );
}

function ResetDialog({ userId, onClose }: { userId: string; onClose: () => void }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const action = useAsyncAction();
    const form = useId();
    const submit = async (event: FormEvent<HTMLFormElement>): Promise<void> => {
        event.preventDefault();
        const reason = String(new FormData(event.currentTarget).get("reason"));
        if (await action.run(() => resetFactors(sdk, userId, reason))) onClose();
    };
    const buttons = (
        <>
            <Button onClick={onClose}>{t("shell.cancel")}</Button>
            <Button variant="critical" type="submit" form={form} disabled={action.busy}>
                {t("security.resetFactors")}
            </Button>
        </>
    );
    return (
        <Dialog title={t("security.resetFactors")} closeLabel={t("shell.close")} onClose={onClose} footer={buttons}>
            <form id={form} className="form" onSubmit={(event) => void submit(event)}>
                <p>{t("security.resetFactorsText")}</p>
                <Field
                    label={t("security.howChecked")}
                    name="reason"
                    maxLength={500}
                    autoComplete="off"
                    error={action.error && t(action.error)}
                />
            </form>
        </Dialog>
    );
}
