/** The legal holds in force, and released ones. */
import { useState } from "react";
import type { Schemas } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { Segmented } from "../../design/Segmented.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { dateAndTime } from "../../model/time.ts";
import { Page } from "../parts/Page.tsx";
import { FormDialog } from "../parts/controls.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { saveFile } from "../timeline/saveFile.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { ChangeDialog } from "./ChangeDialog.tsx";
import { HeldRooms } from "./HeldRooms.tsx";
import { HoldDialog, Subjects } from "./HoldDialog.tsx";
import { REFRESH_MS, useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

export function HoldsPage({ proposals }: { proposals: readonly Schemas["Proposal"][] }) {
    const t = useTranslation();
    const api = useRecords();
    const [list, setList] = useState<"active" | "released">("active");
    const [placing, setPlacing] = useState(false);
    const { value, error } = useServerData(
        alertsApiOf,
        ["holds", list],
        () => api.holds(list === "released"),
        REFRESH_MS,
    );
    const isWaiting = (id: string) =>
        proposals.some(({ change }) => "release_hold" in change && change.release_hold.hold_id === id);
    return (
        <Page
            back="records"
            title={t("records.holds")}
            actions={<Button onClick={() => setPlacing(true)}>{t("records.placeHold")}</Button>}
        >
            <p className="muted al-narrow">{t("records.holdsHint")}</p>
            <div className="row">
                <Segmented
                    label={t("records.holds")}
                    value={list}
                    onChange={setList}
                    options={[
                        { value: "active", label: t("records.inForce") },
                        { value: "released", label: t("records.released") },
                    ]}
                />
            </div>
            <ErrorLine error={error} />
            {value?.holds.length === 0 && <EmptyState title={t("records.noHolds")} />}
            {value?.holds.map((status) => (
                <HoldCard key={status.hold_id} status={status} isWaiting={isWaiting(status.hold_id)} />
            ))}
            {placing && <HoldDialog onClose={() => setPlacing(false)} />}
        </Page>
    );
}

function periodLabel({ from_ms, until_ms }: Schemas["Hold"]): TranslationKey {
    if (from_ms) return until_ms ? "records.period" : "records.periodFrom";
    return until_ms ? "records.periodUntil" : "records.noPeriod";
}

function HoldCard({ status, isWaiting }: { status: Schemas["HoldStatus"]; isWaiting: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const [dialog, setDialog] = useState<"export" | "release" | null>(null);
    const { hold_id, hold, rooms, placed_at_ms, released_at_ms } = status;
    const time = (ms: number): string => dateAndTime(ms, language);
    const close = (): void => setDialog(null);
    return (
        <section className="card al-box al-narrow">
            <h2>
                <Name of={hold.name} />
            </h2>
            <p>
                {released_at_ms
                    ? t("records.releasedAt", { from: time(placed_at_ms), until: time(released_at_ms) })
                    : t("records.inForceSince", {
                          rooms: t("classes.rooms", { count: rooms }),
                          time: time(placed_at_ms),
                      })}
            </p>
            <Subjects people={hold.people ?? []} rooms={hold.rooms ?? []} />
            <p className="sm muted">
                {t(periodLabel(hold), { from: time(hold.from_ms ?? 0), until: time(hold.until_ms ?? 0) })}
            </p>
            {!released_at_ms && <HeldRooms id={hold_id} count={rooms} />}
            {isWaiting && <p className="al-note urgent">{t("records.releaseWaiting")}</p>}
            {!released_at_ms && (
                <div className="row wrap">
                    <Button size="small" onClick={() => setDialog("export")}>
                        {t("records.export")}
                    </Button>
                    {!isWaiting && (
                        <Button size="small" onClick={() => setDialog("release")}>
                            {t("records.release")}
                        </Button>
                    )}
                </div>
            )}
            {dialog === "export" && <ExportDialog id={hold_id} onClose={close} />}
            {dialog === "release" && (
                <ChangeDialog
                    title={t("records.releaseHold", { name: hold.name })}
                    change={{ release_hold: { hold_id } }}
                    onClose={close}
                />
            )}
        </section>
    );
}

function ExportDialog({ id, onClose }: { id: string; onClose: () => void }) {
    const t = useTranslation();
    const api = useRecords();
    const [typed, setTyped] = useState("");
    const file = typed.trim();
    const download = async (): Promise<void> =>
        file ? saveFile(await api.heldFile(id, file), file) : saveFile(await api.exportHold(id), `hold-${id}.jsonl`);
    return (
        <FormDialog title={t("records.export")} label={t("records.download")} submit={download} onClose={onClose}>
            <p>{t("records.exportHint")}</p>
            <Field
                label={t("records.fileId")}
                hint={t("records.fileIdHint")}
                value={typed}
                onChange={(event) => setTyped(event.target.value)}
            />
        </FormDialog>
    );
}
