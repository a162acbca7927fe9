/** For privacy officers: a person's file, what an erasure would do, and the erasure. */
import { ChevronLeft } from "lucide-react";
import { useEffect, useId, useState, type FormEvent } from "react";
import { erasePerson, fetchPreview, type Erasure, type Preview } from "../../client/privacy/privacy.ts";
import { serverNow } from "../../client/serverTime.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { DAY_MS, localeOf } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { CategoryList } from "./CategoryList.tsx";
import { DownloadFile } from "./DownloadFile.tsx";
import { useServerData, wholeClient } from "../data/useServerData.ts";

const POLL_MS = 1000;

const dateOf = (atMs: number, language: string): string =>
    new Date(atMs).toLocaleDateString(localeOf(language), { dateStyle: "long" });

export function ErasureState({ erasure }: { erasure: Erasure }) {
    const t = useTranslation();
    const date = dateOf(erasure.completed_at_ms ?? erasure.requested_at_ms, useLanguage());
    if (erasure.state === "running") return t("privacy.running");
    if (erasure.state === "complete") return t("privacy.complete", { date });
    return t("privacy.deferred", { count: erasure.deferred_entries, date });
}

export function PersonFilePage({ userId, onBack }: { userId: string; onBack: () => void }) {
    const t = useTranslation();
    const loaded = useServerData(wholeClient, ["person file", userId], (client) => fetchPreview(client, userId));
    const [isConfirming, setConfirming] = useState(false);
    const preview = loaded.value;
    useEffect(() => {
        const timer = loaded.value?.erasure?.state === "running" ? setTimeout(loaded.load, POLL_MS) : undefined;
        return () => clearTimeout(timer);
    }, [loaded]);
    return (
        <>
            <section>
                <div>
                    <Button onClick={onBack}>
                        <ChevronLeft className="i s" aria-hidden="true" />
                        {t("shell.back")}
                    </Button>
                </div>
                <div className="data-person">
                    <h3>
                        <Name of={preview?.person.display_name ?? userId} />
                    </h3>
                    {preview?.person.display_name && <p className="sm muted">{userId}</p>}
                </div>
                <ErrorLine error={loaded.error} />
                <p role="status" className="b erasure-state">
                    {preview?.erasure && <ErasureState erasure={preview.erasure} />}
                </p>
                <p>{t("privacy.officerCopyText")}</p>
                <DownloadFile userId={userId} label={t("privacy.downloadFile")} />
            </section>
            {preview && <Effects preview={preview} />}
            {preview && !preview.erasure && (
                <section>
                    {!preview.has_left && <p>{t("privacy.stillActive")}</p>}
                    <div>
                        <Button
                            variant="outline-critical"
                            className="critical"
                            disabled={!preview.has_left}
                            onClick={() => setConfirming(true)}
                        >
                            {t("privacy.erase")}
                        </Button>
                    </div>
                </section>
            )}
            {isConfirming && <EraseDialog userId={userId} onDone={loaded.load} onClose={() => setConfirming(false)} />}
        </>
    );
}

/** What is deferred, what is removed, what remains, and when backups forget it. */
function Effects({ preview }: { preview: Preview }) {
    const t = useTranslation();
    const language = useLanguage();
    const { categories, backup_days: days } = preview.person;
    const completedAt = preview.erasure?.completed_at_ms;
    const isDeferred = !completedAt && (preview.is_held || preview.held_rooms > 0 || preview.classes.length > 0);
    const list = (isErased: boolean) => (
        <CategoryList
            categories={categories.filter((category) => category.is_erased === isErased)}
            line={(texts) => t(texts.erasure)}
        />
    );
    return (
        <>
            {isDeferred && (
                <section>
                    <h3>{t("privacy.waits")}</h3>
                    {preview.is_held && <p>{t("privacy.heldPerson")}</p>}
                    {!preview.is_held && preview.held_rooms > 0 && (
                        <p>{t("privacy.heldRooms", { count: preview.held_rooms })}</p>
                    )}
                    {preview.classes.map(({ name, lifetime_ms, rooms }) => (
                        <p key={name}>
                            {t("privacy.classRooms", {
                                count: rooms,
                                name: `\u2068${name}\u2069`,
                                date: dateOf((preview.erasure?.requested_at_ms ?? serverNow()) + lifetime_ms, language),
                            })}
                        </p>
                    ))}
                </section>
            )}
            <section>
                <h3>{t("privacy.goes")}</h3>
                {list(true)}
            </section>
            <section>
                <h3>{t("privacy.stays")}</h3>
                {list(false)}
                {preview.journal_rooms > 0 && <p>{t("privacy.journalRooms", { count: preview.journal_rooms })}</p>}
                {preview.has_journal_files && <p>{t("privacy.journalFiles")}</p>}
                <p>{t("privacy.elsewhere")}</p>
            </section>
            <section>
                <h3>{t("privacy.backupsTitle")}</h3>
                {days != null && (
                    <p>
                        {isDeferred
                            ? t("privacy.backups", { count: days })
                            : t("privacy.backupsUntil", {
                                  date: dateOf((completedAt ?? serverNow()) + days * DAY_MS, language),
                              })}
                    </p>
                )}
                <p>{t("privacy.otherCopies")}</p>
            </section>
        </>
    );
}

function EraseDialog({ userId, onDone, onClose }: { userId: string; onDone: () => void; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const form = useId();
    const action = useAsyncAction();
    const [reason, setReason] = useState("");
    const [typed, setTyped] = useState("");
    const name = userId.slice(1).split(":")[0]!;
    const isReady = !action.busy && typed.trim() === name && reason.trim() !== "";
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (!isReady || !(await action.run(() => erasePerson(client, userId, reason.trim())))) return;
        onClose();
        onDone();
    };
    return (
        <Dialog
            title={t("privacy.eraseTitle", { name })}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="critical" type="submit" form={form} busy={action.busy} disabled={!isReady}>
                        {t("privacy.eraseForGood")}
                    </Button>
                </>
            }
        >
            <form id={form} className="form" onSubmit={(event) => void submit(event)}>
                <p>{t("privacy.eraseText")}</p>
                <Field
                    label={t("privacy.reason")}
                    hint={t("privacy.reasonHint")}
                    name="reason"
                    maxLength={250}
                    value={reason}
                    onChange={(event) => setReason(event.target.value)}
                />
                <Field
                    label={t("settings.deactivateType", { name })}
                    name="username"
                    autoComplete="off"
                    spellCheck={false}
                    value={typed}
                    onChange={(event) => setTyped(event.target.value)}
                />
                <ErrorLine error={action.error} />
            </form>
        </Dialog>
    );
}
