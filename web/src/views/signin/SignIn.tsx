/** Signs in with a password, or leads to an identity provider or the sign-in page of the server. */
import { useEffect, useState, type FormEvent } from "react";
import { MovedFailure } from "../../client/failures.ts";
import { goToSignInPage } from "../../client/session/oauth.ts";
import { ensureFreeSpace, type Session } from "../../client/session/session.ts";
import { isSharedComputer } from "../../client/session/sharedComputer.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { parseInviteLink, type InviteLink } from "../../model/inviteLink.ts";
import { phoneUrl, splitAtPhone } from "../../model/organisation.ts";
import { app } from "../app.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { errorMessage } from "../errorMessage.ts";
import { lazy } from "../lazy.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { organisation } from "../shell/organisationStore.ts";
import { Trans } from "../Trans.tsx";
import { PasswordField } from "../PasswordField.tsx";
import { useTranslation } from "../useTranslation.ts";
import { deviceName } from "./deviceName.ts";
import { SignInFrame, SharedChoice } from "./SignInFrame.tsx";
import { Register } from "./Register.tsx";
import { ResetPassword } from "./ResetPassword.tsx";
import { useSignInOptions } from "./useSignInOptions.ts";

type Page =
    | { kind: "sign-in" }
    | { kind: "ask-code" }
    | { kind: "meeting" }
    | { kind: "scanned" }
    | { kind: "enter"; code: string }
    | { kind: "phone"; shared: boolean }
    | InviteLink;

const Enter = lazy(() => import("./Enter.tsx"));
const PhoneSignIn = lazy(() => import("./PhoneSignIn.tsx"));
const ScannedSignIn = lazy(() => language.loadNamespace("keys").then(() => import("./ScannedSignIn.tsx")));
const GuestPage = lazy(() => language.loadNamespace("calls").then(() => import("../meetings/GuestPage.tsx")));

/** The server's sign-in page leads to `/#/phone`. */
function firstPage(): Page {
    if (location.hash === "#/phone") return { kind: "phone", shared: isSharedComputer() };
    if (location.hash.startsWith("#/add/")) return { kind: "scanned" };
    if (location.hash.startsWith("#/meet/")) return { kind: "meeting" };
    const code = /^#\/enter\/(\w+)/.exec(location.hash)?.[1];
    if (code) return { kind: "enter", code };
    return parseInviteLink(location.hash) ?? { kind: "sign-in" };
}

export default function SignIn({ ended, again }: { ended: boolean; again?: Session }) {
    const [page, setPage] = useState(firstPage);
    useEffect(() => app.preload(), []);
    useEffect(() => {
        // A link that is pasted into this tab does not load the page again.
        const follow = (): void => setPage(firstPage());
        // It can also have arrived since the page was rendered.
        if (location.hash) follow();
        addEventListener("hashchange", follow);
        return () => removeEventListener("hashchange", follow);
    }, []);
    // Otherwise the next person would start on that page after a sign-out.
    useEffect(() => {
        if (location.hash === "#/phone") history.replaceState(null, "", location.pathname);
    }, []);
    const go = (to: Page): void => {
        // Removes the code from the address bar and the browser history.
        if (location.hash) history.replaceState(null, "", location.pathname);
        setPage(to);
    };
    // The link stays in the address bar, and is opened after the sign-in.
    if (page.kind === "meeting") return <GuestPage key={location.hash} onSignIn={() => setPage({ kind: "sign-in" })} />;
    if (page.kind === "sign-in" || again) return <PasswordForm ended={ended} again={again} onPage={go} />;
    if (page.kind === "enter") return <Enter key={page.code} code={page.code} onBack={() => go({ kind: "sign-in" })} />;
    if (page.kind === "scanned") return <ScannedSignIn key={location.hash} onBack={() => go({ kind: "sign-in" })} />;
    if (page.kind === "phone") return <PhoneSignIn shared={page.shared} onBack={() => go({ kind: "sign-in" })} />;
    return (
        <Register
            invite={page.kind === "ask-code" ? null : page}
            onBack={() => go({ kind: "sign-in" })}
            onInvite={go}
        />
    );
}

function PasswordForm({ ended, again, onPage }: { ended: boolean; again?: Session; onPage: (page: Page) => void }) {
    const t = useTranslation();
    const action = useAsyncAction();
    const { name, emergencyPhone } = useStore(organisation);
    const options = useSignInOptions();
    const leaving = useAsyncAction();
    const [home, setHome] = useState<MovedFailure["home"] | null>(null);
    const [resetting, setResetting] = useState(false);
    const leave = (form: HTMLFormElement | null, provider?: number): void => {
        const fields = new FormData(form ?? undefined);
        const user = again?.userId ?? String(fields.get("user") ?? "");
        const shared = again?.shared ?? fields.get("shared") === "on";
        void leaving.run(async () => {
            if (!again) await ensureFreeSpace();
            await goToSignInPage({ user, shared, provider, deviceName: deviceName(shared), deviceId: again?.deviceId });
        });
    };
    const hasPasswords = options?.passwords ?? true;
    const submit = (event: FormEvent<HTMLFormElement>): void => {
        event.preventDefault();
        const fields = new FormData(event.currentTarget);
        const user = again?.userId ?? String(fields.get("user") ?? "");
        const password = String(fields.get("password") ?? "");
        if (user.trim() === "" || password === "") return action.fail("signin.required");
        const shared = again?.shared ?? fields.get("shared") === "on";
        setHome(null);
        void action.run(() =>
            app
                .signIn({ user, password, shared, deviceName: deviceName(shared), previousSession: again })
                .catch((error) => {
                    if (!(error instanceof MovedFailure)) throw error;
                    setHome(error.home);
                }),
        );
    };
    if (resetting) return <ResetPassword onBack={() => setResetting(false)} />;
    return (
        <SignInFrame onSubmit={submit}>
            <div>
                <h1>{name ? <Trans of="signin.titleOf" name={<Name of={name} />} /> : t("signin.title")}</h1>
                {!name && <p className="muted lead">{t("signin.lead")}</p>}
            </div>
            {ended && <p className="notice urgent">{t(again ? "signin.endedForNow" : "signin.ended")}</p>}
            {ended && app.hasUnsentAnswer && (
                <p className="notice urgent" role="alert">
                    <span>
                        {t("signin.unsentAnswer")} {emergencyPhone && <Contact of={emergencyPhone} />}
                    </span>
                </p>
            )}
            {ended && app.lostMessages > 0 && (
                <p className="notice urgent">{t("signin.lost", { number: app.lostMessages })}</p>
            )}
            {home && (
                <p className="notice urgent" role="alert">
                    <span>
                        {t("errors.moved")} <Trans of="signin.movedTo" address={<Name of={home.id} className="b" />} />{" "}
                        {home.url && <a href={home.url}>{new URL(home.url).host}</a>}
                    </span>
                </p>
            )}
            <ErrorLine error={leaving.error ?? (app.signInFailure && errorMessage(app.signInFailure.kind))} />
            {again && (
                <p>
                    {t("signin.user")}: <b>{again.userId}</b>
                </p>
            )}
            {!again && hasPasswords && (
                <Field
                    label={t("signin.user")}
                    name="user"
                    autoComplete="username"
                    autoCapitalize="none"
                    spellCheck={false}
                    autoFocus
                />
            )}
            {hasPasswords && (
                <PasswordField
                    label={t("signin.password")}
                    name="password"
                    autoComplete="current-password"
                    autoFocus={again !== undefined}
                    error={action.error && t(action.error)}
                />
            )}
            {hasPasswords && (
                <ForgottenPassword onReset={options?.resets_passwords ? () => setResetting(true) : undefined} />
            )}
            {!again && <SharedChoice />}
            {hasPasswords && (
                <Button variant="primary" size="big" wide type="submit" busy={action.busy} disabled={action.busy}>
                    {action.busy ? t("signin.busy") : t("signin.submit")}
                </Button>
            )}
            {options?.providers.map((provider, index) => (
                <Button key={provider} size="big" wide onClick={(event) => leave(event.currentTarget.form, index)}>
                    {t("signin.continueWith", { provider })}
                </Button>
            ))}
            {options?.origins[0] && !again && (
                <Button
                    size="big"
                    wide
                    onClick={({ currentTarget: { form } }) =>
                        onPage({ kind: "phone", shared: new FormData(form ?? undefined).has("shared") })
                    }
                >
                    {t("signin.withPhone")}
                </Button>
            )}
            {options?.origins[0] && (
                <Button variant="plain" onClick={(event) => leave(event.currentTarget.form)}>
                    {t("signin.otherWays")}
                </Button>
            )}
            {again ? (
                <Button variant="plain" onClick={() => void app.deleteLocalData()}>
                    {t("signin.another")}
                </Button>
            ) : (
                <Button variant="plain" onClick={() => onPage({ kind: "ask-code" })}>
                    {t("signin.haveCode")}
                </Button>
            )}
        </SignInFrame>
    );
}

/** Who can set a new password. */
function ForgottenPassword({ onReset }: { onReset?: () => void }) {
    const t = useTranslation();
    const { supportContact } = useStore(organisation);
    const [open, setOpen] = useState(false);
    return (
        <div className="forgotten">
            <Button variant="plain" size="small" className="flush" aria-expanded={open} onClick={() => setOpen(!open)}>
                {t("signin.forgot")}
            </Button>
            <div role="status">
                {open && (
                    <p className="sm muted">
                        {supportContact ? (
                            <Trans of="signin.forgotContact" contact={<Contact of={supportContact} />} />
                        ) : (
                            t("signin.forgotText")
                        )}
                    </p>
                )}
            </div>
            {open && onReset && (
                <Button size="small" onClick={onReset}>
                    {t("signin.byMail")}
                </Button>
            )}
        </div>
    );
}

/** A contact whose phone number can be called. */
function Contact({ of }: { of: string }) {
    const found = splitAtPhone(of);
    if (!found) return <bdi className="b">{of}</bdi>;
    return (
        <bdi className="b">
            {found.before}
            <a href={phoneUrl(found.phone)}>{found.phone}</a>
            {found.after}
        </bdi>
    );
}
