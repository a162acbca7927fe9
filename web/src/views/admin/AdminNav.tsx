import { BookOpen } from "lucide-react";
import { useEffect } from "react";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { AdminSearch } from "./AdminSearch.tsx";
import { routeOf, type Entry } from "./entries.ts";
import { MANUAL_PAGES } from "./manualPages.ts";

interface Props {
    entries: readonly Entry[];
    current?: Entry;
    section?: string;
}

/** Administrators need the manual most when the server is down, so their browsers store its pictures in advance. */
function storeManual(): void {
    void navigator.serviceWorker?.ready.then(({ active }) => active?.postMessage({ kind: "store-manual" }));
}

export function AdminNav({ entries, current, section }: Props) {
    const t = useTranslation();
    useEffect(storeManual, []);

    return (
        <nav className="side adm-nav" aria-label={t("admin.title")} tabIndex={-1} data-region="list">
            <header>
                <h2>{t("admin.title")}</h2>
            </header>
            <AdminSearch entries={entries}>
                <div className="nav">
                    {entries.map((entry) => (
                        <Link
                            key={entry.label}
                            to={routeOf(entry.tabs[0])}
                            aria-current={entry === current ? "page" : undefined}
                        >
                            <entry.icon className="i" aria-hidden="true" />
                            {t(entry.label)}
                        </Link>
                    ))}
                </div>
            </AdminSearch>
            <div className="nav">
                <a href={`/manual.html#${MANUAL_PAGES[section ?? ""] ?? "/index"}`} target="_blank" rel="noopener">
                    <BookOpen className="i" aria-hidden="true" />
                    {t("admin.manual")}
                </a>
            </div>
        </nav>
    );
}
