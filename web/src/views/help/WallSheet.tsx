/** The sheet for the wall: what to do when everything else is down, on one A4 page, in one language or in all. */
import { useEffect, useState } from "react";
import { createPortal } from "react-dom";
import { Button } from "../../design/Button.tsx";
import { Segmented } from "../../design/Segmented.tsx";
import { useStore } from "../../design/useStore.ts";
import { LANGUAGES, translateIn, type Language, type Translate, type TranslationKey } from "../../i18n/i18n.ts";
import { isLocalUrl } from "../../model/serverName.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { QrCode } from "../security/QrCode.tsx";
import { organisation } from "../shell/organisationStore.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import "./wallSheet.css";

const STEPS: readonly [action: TranslationKey, detail: TranslationKey][] = [
    ["help.sheetDanger", "help.sheetDangerText"],
    ["help.sheetStay", "help.sheetStayText"],
    ["help.sheetOpen", "help.sheetOpenText"],
    ["help.sheetAnswer", "help.sheetAnswerText"],
    ["help.sheetOffline", "help.sheetOfflineText"],
];

const BLANKS: readonly TranslationKey[] = [
    "help.sheetWifi",
    "help.sheetOtherAddress",
    "help.sheetOfficer",
    "help.sheetSupport",
    "help.sheetAssembly",
    "help.sheetChecked",
];

/** A longer emergency number is set in smaller type, so that the sheet still fits its page. */
const LARGE_NUMBER_CHARS_MAX = 18;

interface Translation {
    language: Language;
    t: Translate;
}

/** The reader's own language comes first. */
function loadTranslations(own: Language): Promise<Translation[]> {
    const languages = [own, ...LANGUAGES.filter((language) => language !== own)];
    return Promise.all(languages.map(async (language) => ({ language, t: await translateIn(language, "rooms") })));
}

export function WallSheetPage() {
    const t = useTranslation();
    const own = useLanguage();
    const [choice, setChoice] = useState<Language | "all">("all");
    const { value: all, error } = useServerData(wholeClient, ["translations", own], () => loadTranslations(own));

    // An administrator may have entered the emergency number a moment ago.
    useEffect(() => void organisation.load(0), []);

    if (!all) return <ErrorLine error={error} />;

    const sheet = <Sheet translations={all.filter(({ language }) => choice === "all" || choice === language)} />;
    return (
        <article className="help-page">
            <h2>{t("help.sheet")}</h2>
            <p>{t("help.sheetHint")}</p>
            {isLocalUrl(location.origin) && <ErrorLine error="help.sheetLocal" />}
            <div className="row wrap">
                <Segmented<Language | "all">
                    label={t("settings.language")}
                    value={choice}
                    options={[
                        { value: "all", label: t("alerts.allLanguages") },
                        ...LANGUAGES.map((value) => ({ value, label: value.toUpperCase() })),
                    ]}
                    onChange={setChoice}
                />
                <Button variant="primary" onClick={() => print()}>
                    {t("folder.print")}
                </Button>
            </div>
            <div className="wall-sheet-preview">{sheet}</div>
            {createPortal(<div className="wall-sheet-paper">{sheet}</div>, document.body)}
        </article>
    );
}

function Sheet({ translations }: { translations: readonly Translation[] }) {
    const { name, emergencyPhone } = useStore(organisation);
    const isLongNumber = (emergencyPhone ?? "").length > LARGE_NUMBER_CHARS_MAX;
    // Lines break only between languages.
    const inEach = (key: TranslationKey): string =>
        [...new Set(translations.map(({ t }) => t(key).replaceAll(" ", "\u00a0")))].join(" · ");

    return (
        <div className={`wall-sheet${translations.length > 1 ? " multilingual" : ""}`}>
            <div className="wall-sheet-head">
                <div>
                    <p>{inEach("help.sheetNumber")}</p>
                    <p className={`wall-sheet-number${isLongNumber ? " long" : ""}`}>{emergencyPhone}</p>
                    <p className="ell">{name ? `Alphorn · ${name}` : "Alphorn"}</p>
                    <p className="wall-sheet-address">{location.origin}</p>
                </div>
                <QrCode of={location.origin} label={location.origin} />
            </div>
            <div className="wall-sheet-steps">
                {translations.map(({ language, t }) => (
                    <section key={language} lang={language}>
                        <h3>{t("help.sheetTitle")}</h3>
                        <ol>
                            {STEPS.map(([action, detail]) => (
                                <li key={action}>
                                    <b>{t(action)}</b>
                                    <p>{t(detail)}</p>
                                </li>
                            ))}
                        </ol>
                    </section>
                ))}
            </div>
            <ul className="wall-sheet-blanks">
                {BLANKS.map((key) => (
                    <li key={key}>{inEach(key)}</li>
                ))}
            </ul>
        </div>
    );
}
