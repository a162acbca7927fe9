/** The sealed archive: how many messages could be opened, which lack a key, the archivers, and the shares of its key. */
import { useState } from "react";
import { fetchArchiveStatus, recordShareProof, type ArchiveSchemas } from "../../client/archive/api.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { completeness } from "../../model/archive.ts";
import { dateAndTime } from "../../model/time.ts";
import { Page } from "../parts/Page.tsx";
import { FormDialog, PersonName } from "../parts/controls.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useRoom } from "../rooms/useRoom.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { JournalSection } from "./JournalSection.tsx";
import { SupervisionFacts } from "./review/SupervisionFacts.tsx";
import { REFRESH_MS } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

type Installed = ArchiveSchemas["InstalledArchive"];

export function ArchiveTab({ isManager }: { isManager: boolean }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const { value, error } = useServerData(alertsApiOf, ["sealed archive"], () => fetchArchiveStatus(sdk), REFRESH_MS);
    return (
        <Page back="records" title={t("records.archive")}>
            <p className="muted al-narrow">{t("records.archiveHint")}</p>
            <ErrorLine error={error} />
            {value && !value.archive && (
                <EmptyState title={t("records.noArchive")}>{t("records.noArchiveHint")}</EmptyState>
            )}
            {value?.archive && (
                <>
                    <Completeness classes={value.classes} />
                    {value.gaps.length > 0 && (
                        <section className="card al-box al-narrow">
                            <h2>{t("records.gaps")}</h2>
                            <p className="sm muted">{t("records.gapsHint")}</p>
                            {value.gaps.map((gap) => (
                                <Gap key={`${gap.sender} ${gap.device_id} ${gap.room_id}`} gap={gap} />
                            ))}
                        </section>
                    )}
                    {value.earlier.length > 0 && (
                        <section className="card al-box al-narrow">
                            <h2>{t("records.earlier")}</h2>
                            <p className="sm muted">{t("records.earlierHint")}</p>
                            {value.earlier.map((earlier) => (
                                <Earlier key={earlier.room_id} earlier={earlier} />
                            ))}
                        </section>
                    )}
                    <Archivers archive={value.archive} />
                    {value.supervision && (
                        <section className="card al-box al-narrow">
                            <h2>{t("review.supervision")}</h2>
                            <SupervisionFacts status={value.supervision} />
                        </section>
                    )}
                    <JournalSection />
                    <Shares archive={value.archive} isManager={isManager} />
                </>
            )}
        </Page>
    );
}

function Completeness({ classes }: { classes: readonly ArchiveSchemas["ClassCompleteness"][] }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <section className="card al-box al-narrow">
            <h2>{t("records.completeness")}</h2>
            {classes.length === 0 && <p className="muted">{t("records.noArchivedClass")}</p>}
            {classes.map(({ class_id, name, is_archived, messages, missing, rooms_without_archive }) => (
                <div key={class_id} className="stack">
                    <div>
                        <b>
                            <Name of={name} />
                        </b>{" "}
                        {!is_archived && <span className="tag">{t("records.noLongerArchived")}</span>}
                        <p>
                            {messages === 0
                                ? t("records.nothingCounted")
                                : t("records.couldBeOpened", {
                                      share: completeness(messages, missing, language),
                                      count: messages,
                                  })}{" "}
                            {missing > 0 && t("records.lackKey", { count: missing })}
                        </p>
                    </div>
                    {rooms_without_archive > 0 && (
                        <p className="al-note urgent">
                            {t("records.roomsWithoutArchive", { count: rooms_without_archive })}
                        </p>
                    )}
                </div>
            ))}
        </section>
    );
}

function Gap({ gap }: { gap: ArchiveSchemas["GapGroup"] }) {
    const t = useTranslation();
    const language = useLanguage();
    const room = useRoom(gap.room_id);
    return (
        <div>
            <b>
                <PersonName id={gap.sender} />
            </b>
            {gap.device_id && (
                <>
                    {" · "}
                    <Name of={gap.device_name ? `${gap.device_name} (${gap.device_id})` : gap.device_id} />
                </>
            )}
            <p>{t("records.gapCount", { count: gap.messages, time: dateAndTime(gap.last_sent_at_ms, language) })}</p>
            <p className="sm muted ell">
                <Name of={room?.name ?? gap.room_id} />
            </p>
        </div>
    );
}

function Earlier({ earlier }: { earlier: ArchiveSchemas["EarlierMessages"] }) {
    const t = useTranslation();
    const language = useLanguage();
    const { room_id, messages, missing, is_counted } = earlier;
    const room = useRoom(room_id);
    return (
        <div>
            <p className="ell">
                <b>
                    <Name of={room?.name ?? room_id} />
                </b>
            </p>
            <p>
                {t("records.couldBeOpened", { share: completeness(messages, missing, language), count: messages })}{" "}
                {missing > 0 && t("records.lackKey", { count: missing })} {!is_counted && t("records.earlierCounting")}
            </p>
        </div>
    );
}

function Archivers({ archive }: { archive: Installed }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <section className="card al-box al-narrow">
            <h2>{t("records.archiver")}</h2>
            {archive.is_archiver_silent && <p className="al-note urgent">{t("records.archiverSilent")}</p>}
            <p>{t("records.sealedKeys", { count: archive.keys })}</p>
            {archive.archivers.map(({ device_id, seen_at_ms }) => (
                <p key={device_id} className="sm muted">
                    {t("records.archiverSeen", { device: device_id, time: dateAndTime(seen_at_ms, language) })}
                </p>
            ))}
        </section>
    );
}

function Shares({ archive, isManager }: { archive: Installed; isManager: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const { sdk } = useClient();
    const [proof, setProof] = useState<string | null>(null);
    return (
        <section className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">{t("records.shares")}</h2>
                {isManager && (
                    <Button size="small" onClick={() => setProof("")}>
                        {t("records.recordProof")}
                    </Button>
                )}
            </div>
            <p>{t("records.sharesHint", { needed: archive.officers_needed, all: archive.shares.length })}</p>
            {!archive.has_spare_share && <p className="al-note urgent">{t("records.sharesUnproved")}</p>}
            {archive.shares.map(({ number, officer, proved_at_ms, is_proved, is_current }) => (
                <p key={number} className="row wrap">
                    <span>
                        {number}. <Name of={officer} />
                    </span>
                    {!is_current && <span className="tag urgent">{t("records.proofDue")}</span>}
                    <span className="sm muted">
                        {t(is_proved ? "records.shareProved" : "records.shareCreated", {
                            time: dateAndTime(proved_at_ms, language),
                        })}
                    </span>
                </p>
            ))}
            <p className="sm muted">{t("records.fingerprint", { fingerprint: archive.fingerprint })}</p>
            {archive.earlier_keys.map(({ fingerprint, replaced_at_ms }) => (
                <p key={fingerprint} className="sm muted">
                    {t("records.keyReplaced", { fingerprint, time: dateAndTime(replaced_at_ms, language) })}
                </p>
            ))}
            {proof !== null && (
                <FormDialog
                    title={t("records.recordProof")}
                    label={t("alerts.save")}
                    disabled={!proof.trim()}
                    submit={() => recordShareProof(sdk, proof)}
                    onClose={() => setProof(null)}
                >
                    <Field
                        label={t("records.proof")}
                        hint={t("records.proofHint")}
                        value={proof}
                        onChange={(event) => setProof(event.target.value)}
                    />
                </FormDialog>
            )}
        </section>
    );
}
