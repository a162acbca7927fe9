/** Chooses the language of the page, before anybody has signed in. */
import { Languages } from "lucide-react";
import { chooseLanguage, LANGUAGES } from "../../i18n/i18n.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { isLanguageChosen } from "../state/languageChoice.ts";

export function LanguageChoice() {
    const t = useTranslation();
    const current = useLanguage();
    return (
        <span className="end row languages" role="group" aria-label={t("signin.language")}>
            <Languages className="i s" aria-hidden="true" />
            {LANGUAGES.map((one) => (
                <button
                    key={one}
                    type="button"
                    lang={one}
                    aria-pressed={one === current}
                    onClick={() => {
                        isLanguageChosen.set(true);
                        void chooseLanguage(one);
                    }}
                >
                    {one.toUpperCase()}
                </button>
            ))}
        </span>
    );
}
