/** The layout of all administration pages: header, search, side panel. */
import { ChevronLeft, Search, X } from "lucide-react";
import type { ReactNode } from "react";
import { IconButton } from "../../../design/Button.tsx";
import { PHONE, useMedia } from "../../../design/useMedia.ts";
import { router } from "../../router.ts";
import { useTranslation } from "../../useTranslation.ts";

interface PageProps {
    /** Where the Back button of phones leads. */
    back?: "admin" | "records";
    title: string;
    /** One sentence about the current state. */
    state: ReactNode;
    step?: ReactNode;
    children: ReactNode;
}

export function Page({ back = "admin", title, state, step, children }: PageProps) {
    const t = useTranslation();
    const phone = useMedia(PHONE);
    return (
        <section className="adm-main" aria-label={title}>
            <header>
                {phone && (
                    <IconButton label={t("shell.back")} onClick={() => router.go({ page: back })}>
                        <ChevronLeft className="i" aria-hidden="true" />
                    </IconButton>
                )}
                <div className="grow">
                    <h1>{title}</h1>
                    <p className="sm muted adm-state">{state}</p>
                </div>
                {step}
            </header>
            <div className="page adm-page" tabIndex={-1} data-region="room">
                {children}
            </div>
        </section>
    );
}

export function SearchBox({
    label,
    value,
    onChange,
}: {
    label: string;
    value: string;
    onChange: (text: string) => void;
}) {
    return (
        <label className="search adm-search">
            <Search className="i s" aria-hidden="true" />
            <input
                className="bare"
                type="search"
                aria-label={label}
                placeholder={label}
                value={value}
                maxLength={200}
                onChange={(event) => onChange(event.target.value)}
            />
        </label>
    );
}

/** Next to the table; on phones it replaces the table. */
export function SidePanel({ title, section, children }: { title: string; section: string; children: ReactNode }) {
    const t = useTranslation();
    const close = (): void => router.go({ page: "admin", section });
    return (
        <aside
            className="pane flat"
            aria-label={title}
            data-region="panel"
            onKeyDown={(event) => {
                if (event.key === "Escape" && !event.defaultPrevented) close();
            }}
        >
            <header>
                <h2 className="grow ell">{title}</h2>
                <IconButton label={t("shell.close")} data-first onClick={close}>
                    <X className="i" aria-hidden="true" />
                </IconButton>
            </header>
            <div className="body">{children}</div>
        </aside>
    );
}
