/** Accepts an invitation, or creates an account with a registration token. */
import { useEffect, useState, type FormEvent } from "react";
import { Failure, toFailure } from "../../client/failures.ts";
import {
    acceptInvitation,
    fetchInvitation,
    register,
    isTokenValid,
    type Invitee,
} from "../../client/session/registration.ts";
import type { Session } from "../../client/session/session.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { usernameOf, parsePastedInvite, type InviteLink } from "../../model/inviteLink.ts";
import { app } from "../app.ts";
import { useAsyncAction, type AsyncAction } from "../useAsyncAction.ts";
import { PasswordField } from "../PasswordField.tsx";
import { useTranslation } from "../useTranslation.ts";
import { Trans } from "../Trans.tsx";
import { deviceName } from "./deviceName.ts";
import { SignInFrame, SharedChoice } from "./SignInFrame.tsx";

const PASSWORD_MIN = 8;

interface Props {
    /** Null: ask for the code. */
    invite: InviteLink | null;
    onInvite: (invite: InviteLink) => void;
    onBack: () => void;
}

export function Register({ invite, onInvite, onBack }: Props) {
    if (!invite) return <AskCode onInvite={onInvite} onBack={onBack} />;
    if (invite.kind === "join") return <NewAccount token={invite.token} onBack={onBack} />;
    return <AcceptInvitation code={invite.code} reset={invite.kind === "password"} onBack={onBack} />;
}

function AskCode({ onInvite, onBack }: Omit<Props, "invite">) {
    const t = useTranslation();
    const action = useAsyncAction();
    const [text, setText] = useState("");
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        const arrival = parsePastedInvite(text);
        if (!arrival) return action.fail("errors.wrongToken");
        const good = await action.run(async () => {
            // A server without registration tokens also refuses to check one.
            const good =
                arrival.kind !== "join" ||
                (await isTokenValid(arrival.token).catch(
                    (error: unknown) => toFailure(error).kind !== "forbidden" && Promise.reject(error),
                ));
            if (!good) throw new Failure("wrong-token");
        });
        if (good) onInvite(arrival);
    };
    return (
        <SignInFrame onSubmit={(event) => void submit(event)}>
            <div>
                <h1>{t("signin.codeTitle")}</h1>
                <p className="muted lead">{t("signin.codeText")}</p>
            </div>
            <Field
                label={t("signin.code")}
                name="code"
                autoComplete="off"
                autoCapitalize="none"
                spellCheck={false}
                autoFocus
                value={text}
                onChange={(event) => setText(event.target.value)}
                error={action.error && t(action.error)}
            />
            <SubmitButton action={action} label={t("signin.next")} onBack={onBack} />
        </SignInFrame>
    );
}

function SubmitButton({ action, label, onBack }: { action: AsyncAction; label: string; onBack: () => void }) {
    const t = useTranslation();
    return (
        <>
            <Button variant="primary" size="big" wide type="submit" busy={action.busy} disabled={action.busy}>
                {action.busy ? t("signin.busy") : label}
            </Button>
            <Button variant="plain" onClick={onBack}>
                {t("signin.haveAccount")}
            </Button>
        </>
    );
}

/** Validates the two password fields. */
function passwordError(fields: FormData, min: number): "errors.weakPassword" | "signin.passwordsDiffer" | null {
    const password = String(fields.get("password") ?? "");
    if (password.length < min) return "errors.weakPassword";
    return password === String(fields.get("again") ?? "") ? null : "signin.passwordsDiffer";
}

/** Shows the error at the field that has to be corrected. */
function Passwords({ error, min, autoFocus }: { error: AsyncAction["error"]; min: number; autoFocus?: boolean }) {
    const t = useTranslation();
    const weak = error === "errors.weakPassword";
    return (
        <>
            <PasswordField
                label={t("signin.newPassword")}
                name="password"
                autoComplete="new-password"
                autoFocus={autoFocus}
                hint={t("signin.passwordHint", { count: min })}
                error={weak ? t(error) : null}
            />
            <PasswordField
                label={t("signin.passwordAgain")}
                name="again"
                autoComplete="new-password"
                error={error && !weak ? t(error) : null}
            />
        </>
    );
}

function useSessionStart(action: AsyncAction): (work: () => Promise<Session>) => void {
    return (work) =>
        void action.run(async () => {
            const session = await work();
            history.replaceState(null, "", "/");
            await app.open(session);
        });
}

function AcceptInvitation({ code, reset, onBack }: { code: string; reset: boolean; onBack: () => void }) {
    const t = useTranslation();
    const action = useAsyncAction();
    const arrive = useSessionStart(action);
    const [invitee, setInvitee] = useState<Invitee | null>(null);
    const [gone, setGone] = useState(false);
    // Links from the command line always contain "invitation". Accounts with devices have been used before.
    const again = reset || (invitee?.signsOut ?? 0) > 0;
    useEffect(() => {
        fetchInvitation(code).then(setInvitee, (error: unknown) => setGone(toFailure(error).kind !== "offline"));
    }, [code]);
    const submit = (event: FormEvent<HTMLFormElement>): void => {
        event.preventDefault();
        const fields = new FormData(event.currentTarget);
        const fault = passwordError(fields, invitee?.passwordMin ?? PASSWORD_MIN);
        if (fault) return action.fail(fault);
        const shared = fields.get("shared") === "on";
        arrive(() =>
            acceptInvitation(
                { code, userId: invitee?.userId ?? "" },
                String(fields.get("password")),
                deviceName(shared),
                shared,
            ),
        );
    };
    return (
        <SignInFrame onSubmit={submit}>
            {again ? (
                <h1>{t("signin.resetTitle")}</h1>
            ) : (
                <div>
                    <h1>
                        {invitee?.name ? (
                            <Trans of="signin.welcomeName" name={<Name of={invitee.name} />} />
                        ) : (
                            t("signin.welcome")
                        )}
                    </h1>
                    <p className="muted lead">{t("signin.invitedText")}</p>
                </div>
            )}
            {gone ? (
                <p className="notice urgent" role="alert">
                    {t("errors.wrongToken")}
                </p>
            ) : (
                <>
                    {invitee && (
                        <p>
                            {t("signin.user")}: <b>{invitee.userId}</b>
                            <input type="hidden" name="user" autoComplete="username" value={invitee.userId} readOnly />
                        </p>
                    )}
                    {invitee && invitee.signsOut > 0 && (
                        <div className={invitee.losesHistory ? "notice urgent" : "notice"} role="alert">
                            <p>{t("signin.signsOut", { count: invitee.signsOut })}</p>
                            {invitee.losesHistory && <p>{t("signin.losesHistory")}</p>}
                        </div>
                    )}
                    <Passwords error={action.error} min={invitee?.passwordMin ?? PASSWORD_MIN} autoFocus />
                    <SharedChoice />
                </>
            )}
            {gone ? (
                <Button variant="plain" onClick={onBack}>
                    {t("signin.haveAccount")}
                </Button>
            ) : (
                <SubmitButton action={action} label={t(again ? "signin.submit" : "signin.begin")} onBack={onBack} />
            )}
        </SignInFrame>
    );
}

function NewAccount({ token, onBack }: { token: string; onBack: () => void }) {
    const t = useTranslation();
    const action = useAsyncAction();
    const arrive = useSessionStart(action);
    const [gone, setGone] = useState(false);
    // Shown above the form, because it does not belong to a field.
    const spent = gone || action.error === "errors.wrongToken";
    const badName = action.error === "errors.badName" || action.error === "errors.nameTaken";
    useEffect(() => {
        isTokenValid(token).then(
            (good) => setGone(!good),
            () => undefined,
        );
    }, [token]);
    const submit = (event: FormEvent<HTMLFormElement>): void => {
        event.preventDefault();
        const fields = new FormData(event.currentTarget);
        const user = usernameOf(String(fields.get("user") ?? ""));
        if (!user) return action.fail("errors.badName");
        const fault = passwordError(fields, PASSWORD_MIN);
        if (fault) return action.fail(fault);
        const password = String(fields.get("password"));
        const shared = fields.get("shared") === "on";
        arrive(() => register({ user, password, token, deviceName: deviceName(shared), shared }));
    };
    return (
        <SignInFrame onSubmit={submit}>
            <div>
                <h1>{t("signin.welcome")}</h1>
                <p className="muted lead">{t("signin.joinText")}</p>
            </div>
            {spent && (
                <p className="notice urgent" role="alert">
                    {t("errors.wrongToken")}
                </p>
            )}
            <Field
                label={t("signin.chooseUser")}
                name="user"
                hint={t("signin.userHint")}
                autoComplete="username"
                autoCapitalize="none"
                spellCheck={false}
                autoFocus
                error={badName && action.error ? t(action.error) : null}
            />
            <Passwords error={badName || spent ? null : action.error} min={PASSWORD_MIN} />
            <SharedChoice />
            <SubmitButton action={action} label={t("signin.makeAccount")} onBack={onBack} />
        </SignInFrame>
    );
}
