/** The search of the administration. While something is typed, its results replace the menu. */
import { useRef, useState, type KeyboardEvent, type ReactNode } from "react";
import { typedWords } from "../../model/folding.ts";
import { formatRoute } from "../../model/route.ts";
import { Link } from "../Link.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import type { Entry } from "./entries.ts";
import { SearchBox } from "./parts/PageLayout.tsx";
import { searchAdmin } from "./search.ts";

const STEPS: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 };

export function AdminSearch({ entries, children: menu }: { entries: readonly Entry[]; children: ReactNode }) {
    const t = useTranslation();
    const [typed, setTyped] = useState("");
    const box = useRef<HTMLElement>(null);
    const found = typedWords(typed).length > 0 ? searchAdmin(entries, typed, t) : null;

    // The result that has the focus is about to disappear.
    const finish = (): void => {
        box.current?.querySelector("input")?.focus();
        setTyped("");
    };
    const onKeyDown = (event: KeyboardEvent): void => {
        const stops = [...(box.current?.querySelectorAll<HTMLElement>("input, a") ?? [])];
        const at = stops.indexOf(event.target as HTMLElement);
        const step = STEPS[event.key];

        if (step) stops[at + step]?.focus();
        else if (event.key === "Escape" && typed) finish();
        else if (event.key === "Enter" && at === 0 && found?.[0]) {
            finish();
            router.go(found[0].to);
        } else return;
        event.preventDefault();
    };

    return (
        <>
            <search ref={box} className="adm-find" onKeyDown={onKeyDown}>
                <SearchBox label={t("adminSearch.label")} value={typed} onChange={setTyped} />
                <p className="sm muted" role="status">
                    {found?.length === 0 && t("adminSearch.none")}
                </p>
                <div className="nav">
                    {found?.map(({ label, place, to }) => (
                        <Link key={formatRoute(to)} to={to} onClick={finish}>
                            {label}
                            {place !== label && <span className="sm muted">{place}</span>}
                        </Link>
                    ))}
                </div>
            </search>
            {!found && menu}
        </>
    );
}
