/** When and how messages notify. */
import { X } from "lucide-react";
import { useState, type FormEvent } from "react";
import type { NotificationTopic } from "../../../client/notifications/notificationSettings.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Switch } from "../../../design/Switch.tsx";
import { useStore } from "../../../design/useStore.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { isQuiet } from "../../../model/notifications.ts";
import { clockTime } from "../../../model/time.ts";
import { useClient } from "../../ClientContext.ts";
import { playTone } from "../../notifications/sounds.ts";
import { notificationPreferences } from "../../notifications/preferences.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

const TOPICS: readonly (readonly [NotificationTopic, TranslationKey, TranslationKey | null])[] = [
    ["direct", "notifications.direct", null],
    ["rooms", "notifications.rooms", "notifications.roomsHint"],
    ["mentions", "notifications.mentions", null],
    ["everybody", "notifications.everybody", "notifications.everybodyHint"],
    ["invitations", "notifications.invitations", null],
];
const HOUR_MS = 60 * 60 * 1000;

export function Sounds() {
    const t = useTranslation();
    const { banners, sounds, text } = useStore(notificationPreferences);
    return (
        <section className="stack">
            <p className="hint">{t("alerts.soundHint")}</p>
            <Switch
                label={t("notifications.banners")}
                checked={banners}
                onChange={(on) => notificationPreferences.change({ banners: on })}
            />
            <Switch
                label={t("notifications.text")}
                hint={t("notifications.textHint")}
                checked={text}
                disabled={!banners}
                onChange={(on) => notificationPreferences.change({ text: on })}
            />
            <Switch
                label={t("notifications.sounds")}
                hint={t("notifications.soundsHint")}
                checked={sounds}
                onChange={(on) => notificationPreferences.change({ sounds: on })}
            />
            <div className="row wrap" role="group" aria-label={t("notifications.try")}>
                <span className="sm muted">{t("notifications.try")}</span>
                <Button size="small" onClick={() => playTone("message")}>
                    {t("notifications.toneMessage")}
                </Button>
                <Button size="small" onClick={() => playTone("mention")}>
                    {t("notifications.toneMention")}
                </Button>
                <Button size="small" onClick={() => playTone("priority")}>
                    {t("notifications.tonePriority")}
                </Button>
            </div>
        </section>
    );
}

export function QuietHoursSettings() {
    const t = useTranslation();
    const language = useLanguage();
    const { notificationSettings } = useClient();
    const { quiet } = useStore(notificationSettings);
    const action = useAsyncAction();
    const set = (part: Partial<typeof quiet>): void => void action.run(() => notificationSettings.setQuietHours(part));
    const now = new Date();
    const byHand = quiet.until > now.getTime();
    return (
        <section className="stack">
            <p className="hint">{t("notifications.quietHint")}</p>
            <Switch label={t("notifications.quietDaily")} checked={quiet.on} onChange={(on) => set({ on })} />
            {quiet.on && (
                <div className="row wrap times">
                    <Field
                        label={t("notifications.from_")}
                        type="time"
                        value={quiet.from}
                        onChange={(event) => event.target.value && set({ from: event.target.value })}
                    />
                    <Field
                        label={t("notifications.to")}
                        type="time"
                        value={quiet.to}
                        onChange={(event) => event.target.value && set({ to: event.target.value })}
                    />
                </div>
            )}
            <div className="row wrap">
                {byHand ? (
                    <>
                        <span>{t("notifications.quietUntil", { time: clockTime(quiet.until, language) })}</span>
                        <Button size="small" onClick={() => set({ until: 0 })}>
                            {t("notifications.endQuiet")}
                        </Button>
                    </>
                ) : (
                    <>
                        <Button size="small" onClick={() => set({ until: now.getTime() + HOUR_MS })}>
                            {t("notifications.quietHour")}
                        </Button>
                        <Button size="small" onClick={() => set({ until: now.getTime() + 8 * HOUR_MS })}>
                            {t("notifications.quietShift")}
                        </Button>
                    </>
                )}
            </div>
            <p className="hint" role="status">
                {isQuiet(quiet, now) && t("notifications.quietNow")}
            </p>
            <ErrorLine error={action.error} />
        </section>
    );
}

export function TopicSettings() {
    const t = useTranslation();
    const { notificationSettings } = useClient();
    const { topics } = useStore(notificationSettings);
    const action = useAsyncAction();
    return (
        <section className="stack">
            <h3>{t("notifications.what")}</h3>
            {TOPICS.map(([what, label, hint]) => (
                <Switch
                    key={what}
                    label={t(label)}
                    hint={hint && t(hint)}
                    checked={topics[what]}
                    disabled={action.busy}
                    onChange={(on) => void action.run(() => notificationSettings.setTopic(what, on))}
                />
            ))}
            <ErrorLine error={action.error} />
        </section>
    );
}

export function Keywords() {
    const t = useTranslation();
    const { notificationSettings } = useClient();
    const { keywords } = useStore(notificationSettings);
    const [word, setWord] = useState("");
    const action = useAsyncAction();
    const add = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        const wanted = word.trim();
        if (wanted === "" || keywords.includes(wanted)) return;
        if (await action.run(() => notificationSettings.addKeyword(wanted))) setWord("");
    };
    return (
        <section className="stack">
            <h3>{t("notifications.keywords")}</h3>
            <p className="hint">{t("notifications.keywordsHint")}</p>
            {keywords.length > 0 && (
                <ul className="row wrap">
                    {keywords.map((one) => (
                        <li key={one} className="chip">
                            <bdi>{one}</bdi>
                            <button
                                type="button"
                                aria-label={t("notifications.removeKeyword", { word: one })}
                                onClick={() => void action.run(() => notificationSettings.removeKeyword(one))}
                            >
                                <X className="i s" aria-hidden="true" />
                            </button>
                        </li>
                    ))}
                </ul>
            )}
            <form className="row keyword" onSubmit={(event) => void add(event)}>
                <Field
                    label={t("notifications.keyword")}
                    name="keyword"
                    value={word}
                    maxLength={60}
                    onChange={(event) => setWord(event.target.value)}
                />
                <Button type="submit" disabled={action.busy || word.trim() === ""}>
                    {t("notifications.add")}
                </Button>
            </form>
            <ErrorLine error={action.error} />
        </section>
    );
}
