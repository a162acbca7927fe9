/** The layout of all sign-in pages. */
import { CircleCheck, Unplug } from "lucide-react";
import { useEffect, useState, type FormEvent, type ReactNode, type Ref } from "react";
import { toFailure } from "../../client/failures.ts";
import { isSharedComputer } from "../../client/session/sharedComputer.ts";
import { Logo } from "../../design/Logo.tsx";
import { Announcement } from "../shell/Announcement.tsx";
import { organisation } from "../shell/organisationStore.ts";
import { useTranslation } from "../useTranslation.ts";
import { ContourMap } from "./ContourMap.tsx";
import { LanguageChoice } from "./LanguageChoice.tsx";
import "./signin.css";

export function SignInFrame({
    onSubmit,
    children,
}: {
    onSubmit: (event: FormEvent<HTMLFormElement>) => void;
    children: ReactNode;
}) {
    const t = useTranslation();
    const [isReachable, setReachable] = useState<boolean | null>(null);
    useEffect(() => {
        document.title = "Alphorn";
        organisation.store().then(
            () => setReachable(true),
            (error: unknown) => setReachable(toFailure(error).kind !== "offline"),
        );
    }, []);
    return (
        <main className="si">
            <form onSubmit={onSubmit} noValidate>
                <div className="brand">
                    <Logo />
                    Alphorn
                </div>
                <div className="mid">
                    {children}
                    <Announcement />
                </div>
                <Foot isReachable={isReachable} />
            </form>
            <aside>
                <ContourMap />
                <p className="motto">
                    {t("signin.motto1")}
                    <br />
                    {t("signin.motto2")}
                </p>
            </aside>
        </main>
    );
}

export function SharedChoice({
    checked = isSharedComputer(),
    ref,
}: {
    checked?: boolean;
    ref?: Ref<HTMLInputElement>;
}) {
    const t = useTranslation();
    return (
        <label className="row check">
            <input type="checkbox" name="shared" ref={ref} defaultChecked={checked} />
            <span>
                {t("signin.shared")}
                <span className="hint">{t("signin.sharedHint")}</span>
            </span>
        </label>
    );
}

function Foot({ isReachable }: { isReachable: boolean | null }) {
    const t = useTranslation();
    const reachable = isReachable ?? true;
    return (
        <div className="row sm muted foot">
            <span className={reachable ? "ct ok row" : "ct urgent row"} role="status">
                {reachable ? (
                    <CircleCheck className="i s" aria-hidden="true" />
                ) : (
                    <Unplug className="i s" aria-hidden="true" />
                )}
            </span>
            {isReachable !== null && t(reachable ? "signin.reachable" : "signin.unreachable")}
            <LanguageChoice />
        </div>
    );
}
