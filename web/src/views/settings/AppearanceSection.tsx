/** Appearance, language and keyboard settings of this device. */
import { linkPreviewsOf } from "../../client/messages/linkPreviews.ts";
import { appearance } from "../../design/appearance.ts";
import { Segmented } from "../../design/Segmented.tsx";
import { Switch } from "../../design/Switch.tsx";
import { TOUCH, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { chooseLanguage, LANGUAGES, type Language } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { preferences, sendsWithEnter } from "../preferences.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { LabelledChoice } from "./LabelledChoice.tsx";
import { showError } from "../showError.ts";

const LANGUAGE_NAMES: Record<Language, string> = { en: "English", fr: "Français", de: "Deutsch", it: "Italiano" };

function LanguageSetting() {
    const t = useTranslation();
    const current = useLanguage();
    const { profileLanguage } = useClient();
    const stored = useStore(profileLanguage);
    const ofAlerts = LANGUAGES.find((code) => stored?.startsWith(code));

    const choose = (language: Language): void => {
        void chooseLanguage(language);
        profileLanguage.choose(language).catch(showError);
    };

    return (
        <>
            <LabelledChoice label={t("settings.language")}>
                <Segmented
                    label={t("settings.language")}
                    value={current}
                    onChange={choose}
                    options={LANGUAGES.map((value) => ({ value, label: LANGUAGE_NAMES[value] }))}
                />
            </LabelledChoice>
            {ofAlerts && <p className="hint">{t("settings.alertLanguage", { language: LANGUAGE_NAMES[ofAlerts] })}</p>}
        </>
    );
}

export function AppearanceSection() {
    const t = useTranslation();
    const chosen = useStore(appearance);
    const { sendKey, singleKeys, encryptedPreviews } = useStore(preferences);
    const previewsEnabled = useStore(linkPreviewsOf(useClient()));
    const touch = useMedia(TOUCH);
    const enter = touch ? "any-enter" : "enter";
    return (
        <>
            <section className="stack">
                <LabelledChoice label={t("settings.theme")}>
                    <Segmented
                        label={t("settings.theme")}
                        value={chosen.theme}
                        onChange={(theme) => appearance.change({ theme })}
                        options={[
                            { value: "system", label: t("settings.system") },
                            { value: "light", label: t("shell.light") },
                            { value: "dark", label: t("shell.dark") },
                        ]}
                    />
                </LabelledChoice>
                <LabelledChoice label={t("settings.contrast")}>
                    <Segmented
                        label={t("settings.contrast")}
                        value={chosen.contrast}
                        onChange={(contrast) => appearance.change({ contrast })}
                        options={[
                            { value: "system", label: t("settings.system") },
                            { value: "normal", label: t("settings.normal") },
                            { value: "more", label: t("settings.more") },
                        ]}
                    />
                </LabelledChoice>
                <LabelledChoice label={t("settings.density")}>
                    <Segmented
                        label={t("settings.density")}
                        value={chosen.density}
                        onChange={(density) => appearance.change({ density })}
                        options={[
                            { value: "comfortable", label: t("settings.comfortable") },
                            { value: "compact", label: t("settings.compact") },
                        ]}
                    />
                </LabelledChoice>
                <LanguageSetting />
            </section>
            <section className="stack">
                <h3>{t("settings.writing")}</h3>
                <LabelledChoice label={t("settings.sendKey")}>
                    <Segmented
                        label={t("settings.sendKey")}
                        value={sendsWithEnter({ sendKey }, touch) ? enter : "ctrl-enter"}
                        onChange={(value) => preferences.change({ sendKey: value })}
                        options={[
                            { value: enter, label: t("settings.enter") },
                            { value: "ctrl-enter", label: t(touch ? "settings.sendButton" : "settings.ctrlEnter") },
                        ]}
                    />
                </LabelledChoice>
                {!touch && (
                    <Switch
                        label={t("settings.singleKeys")}
                        hint={t("settings.singleKeysHint")}
                        checked={singleKeys}
                        onChange={(on) => preferences.change({ singleKeys: on })}
                    />
                )}
                {previewsEnabled && (
                    <Switch
                        label={t("settings.linkPreviews")}
                        hint={t("settings.linkPreviewsHint")}
                        checked={encryptedPreviews}
                        onChange={(on) => preferences.change({ encryptedPreviews: on })}
                    />
                )}
            </section>
        </>
    );
}
