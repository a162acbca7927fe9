/** The frame of the pages of alerts, approvals and records. */
import { ArrowLeft } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "../Link.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";

interface Props {
    /** Where the Back button of phones leads. */
    back?: "alerts" | "approvals" | "records";
    backSection?: string;
    title: ReactNode;
    icon?: ReactNode;
    subtitle?: ReactNode;
    actions?: ReactNode;
    children?: ReactNode;
}

export function Page({ back = "alerts", backSection, title, icon, subtitle, actions, children }: Props) {
    const t = useTranslation();
    // The administration shows some pages of other areas.
    const to =
        router.getSnapshot().page === "admin" ? { page: "admin" as const } : { page: back, section: backSection };
    return (
        <section className="al-main">
            <header>
                <Link to={to} className="ib al-back" aria-label={t("shell.back")}>
                    <ArrowLeft className="i l" aria-hidden="true" />
                </Link>
                {icon}
                <div className="grow">
                    <h1>{title}</h1>
                    {subtitle}
                </div>
                {actions && <div className="row wrap">{actions}</div>}
            </header>
            <div className="page">{children}</div>
        </section>
    );
}
