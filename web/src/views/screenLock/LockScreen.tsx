/** What a locked shared computer shows: whose session it is, and nothing of it. */
import { useEffect, useRef, useState, type FormEvent, type ReactNode } from "react";
import * as credentials from "../../client/session/credentials.ts";
import { openVault } from "../../client/session/session.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { app } from "../app.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { PasswordField } from "../PasswordField.tsx";
import { SignInFrame } from "../signin/SignInFrame.tsx";
import { Trans } from "../Trans.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { unlockScreen } from "../state/screenLockStore.ts";
import { useUnsent } from "../shell/UnsentList.tsx";

/** The server does not see these attempts, so it cannot limit them. After the last one, the session ends. */
const ATTEMPTS_MAX = 10;
const ATTEMPTS_ENTRY = "alphorn.unlock-attempts";

export function LockScreen({ calls }: { calls: ReactNode }) {
    const t = useTranslation();
    const client = useClient();
    const me = useStore(client.me);
    const [lock, setLock] = useState<credentials.ScreenLock | null>(null);
    const [action, leaving] = [useAsyncAction(), useAsyncAction()];
    const unsent = useUnsent().length;
    const form = useRef<HTMLFormElement | null>(null);
    useEffect(() => void openVault().then(credentials.loadScreenLock).then(setLock), []);
    const signOut = (): Promise<boolean> => leaving.run(() => client.saveKeys().then(() => app.signOut()));
    const unlock = async (entered: credentials.UnlockCredentials): Promise<void> => {
        const attempts = Number(sessionStorage.getItem(ATTEMPTS_ENTRY)) + 1;
        sessionStorage.setItem(ATTEMPTS_ENTRY, String(attempts));
        if (lock && (await credentials.opensScreenLock(lock, entered))) {
            sessionStorage.removeItem(ATTEMPTS_ENTRY);
            return unlockScreen();
        }
        form.current?.reset();
        action.fail(entered.password ? "security.passwordWrong" : "security.passkeyFailed");
        if (attempts >= ATTEMPTS_MAX) await signOut();
    };
    const submit = (event: FormEvent<HTMLFormElement>): void => {
        event.preventDefault();
        form.current = event.currentTarget;
        const password = String(new FormData(event.currentTarget).get("password") ?? "");
        if (password !== "") void action.run(async () => unlock(await credentials.ofPassword(password, false)));
    };
    const unlockWithPasskey = async (id: string): Promise<void> => {
        const { passkeyDomain } = client.keyring.unlocking.getSnapshot();
        const passkey = await credentials.askPasskey(passkeyDomain, [id]);
        if (passkey) await unlock({ passkey });
        else action.fail("security.passkeyFailed");
    };
    const passkeyId = lock?.passkey?.id;
    return (
        <SignInFrame onSubmit={submit}>
            {calls}
            <div>
                <h1>{t("security.screenLocked")}</h1>
                <p className="muted lead">
                    <Trans of="security.screenLockedText" name={<Name of={me.name} className="b" />} />
                </p>
            </div>
            {lock?.password && (
                <>
                    <PasswordField label={t("signin.password")} name="password" autoComplete="off" autoFocus />
                    <Button variant="primary" size="big" wide type="submit" busy={action.busy} disabled={action.busy}>
                        {t("security.unlockScreen")}
                    </Button>
                </>
            )}
            <ErrorLine error={action.error} />
            {passkeyId && (
                <Button size="big" wide onClick={() => void action.run(() => unlockWithPasskey(passkeyId))}>
                    {t("security.withPasskey")}
                </Button>
            )}
            {unsent > 0 && <p className="notice urgent">{t("security.unsent", { number: unsent })}</p>}
            <Button size="big" wide busy={leaving.busy} disabled={leaving.busy} onClick={() => void signOut()}>
                {t(
                    unsent > 0
                        ? "security.discardUnsent"
                        : lock && !lock.password && !passkeyId
                          ? "security.signInAgain"
                          : "security.switchUser",
                )}
            </Button>
        </SignInFrame>
    );
}
