/** Categories of personal data with their counts. Each opens to show its explanation. */
import { ChevronDown } from "lucide-react";
import type { ReactNode } from "react";
import type { CategoryCount } from "../../client/privacy/privacy.ts";
import { localeOf } from "../../model/time.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { CATEGORY_TEXTS, type CategoryTexts } from "./categoryTexts.ts";
import "./privacy.css";

interface CategoryListProps {
    categories: readonly CategoryCount[];
    /** The line below the name. */
    line: (texts: CategoryTexts) => string;
    details?: (texts: CategoryTexts) => ReactNode;
}

export function CategoryList({ categories, line, details }: CategoryListProps) {
    const t = useTranslation();
    const locale = localeOf(useLanguage());
    return (
        <ul className="data-list">
            {categories.map(({ id, entries }) => {
                const texts = CATEGORY_TEXTS[id];
                if (!texts || entries === 0) return null;
                const head = (
                    <>
                        <span className="b">{t(texts.name)}</span>
                        <span className="sm muted nowrap">
                            {t("privacy.entries", { count: entries, number: entries.toLocaleString(locale) })}
                        </span>
                        {details && <ChevronDown className="i s" aria-hidden="true" />}
                        <span className="sm muted data-line">{line(texts)}</span>
                    </>
                );
                return (
                    <li key={id} data-category={id}>
                        {details ? (
                            <details>
                                <summary className="data-head">{head}</summary>
                                {details(texts)}
                            </details>
                        ) : (
                            <div className="data-head">{head}</div>
                        )}
                    </li>
                );
            })}
        </ul>
    );
}
