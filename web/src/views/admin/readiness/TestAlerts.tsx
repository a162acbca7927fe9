/** Sends and schedules test alerts, and shows the results of the last ones. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Switch } from "../../../design/Switch.tsx";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { DAY_MS } from "../../../model/time.ts";
import { useInboxStore } from "../../data/useAlerts.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Line, type LineProps } from "./Line.tsx";
import { REHEARSAL, Rehearse } from "./Rehearsal.tsx";

/** The value of a date and time field, for ten o'clock some days from now. */
function tenOClockIn(days: number): string {
    const day = new Date(Date.now() + days * DAY_MS);
    return `${new Date(day.getTime() - day.getTimezoneOffset() * 60_000).toISOString().slice(0, 10)}T10:00`;
}

export function SendTest({ isPrimary, onDone }: { isPrimary?: boolean; onDone: () => void }) {
    const t = useTranslation();
    const { api } = useInboxStore();
    const [isOpen, setOpen] = useState(false);
    return (
        <>
            <Button variant={isPrimary ? "primary" : "default"} size="small" onClick={() => setOpen(true)}>
                {t("adminReadiness.sendTest")}
            </Button>
            {isOpen && (
                <ActionDialog
                    title={t("adminReadiness.sendTest")}
                    effect={t("adminReadiness.sendTestEffect")}
                    confirmLabel={t("adminReadiness.send")}
                    doneMessage={t("adminReadiness.testSent")}
                    asksReason={false}
                    run={api.sendTest}
                    onDone={onDone}
                    onClose={() => setOpen(false)}
                />
            )}
        </>
    );
}

function ScheduleDialog({ onDone, onClose }: { onDone: () => void; onClose: () => void }) {
    const t = useTranslation();
    const { api } = useInboxStore();
    const [first, setFirst] = useState(() => tenOClockIn(7));
    const [isRehearsal, setRehearsal] = useState(false);
    return (
        <ActionDialog
            title={t("adminReadiness.schedule")}
            effect={`${t(isRehearsal ? "adminReadiness.rehearseEffect" : "adminReadiness.sendTestEffect")} ${t("adminReadiness.scheduleEffect")}`}
            confirmLabel={t("adminReadiness.scheduleButton")}
            doneMessage={t("adminReadiness.scheduled")}
            asksReason={false}
            run={() => api.scheduleTests(new Date(first).getTime(), isRehearsal)}
            onDone={onDone}
            onClose={onClose}
        >
            <Field
                label={t("adminReadiness.firstTest")}
                name="first"
                type="datetime-local"
                required
                max={tenOClockIn(50)}
                value={first}
                onChange={(event) => setFirst(event.target.value)}
            />
            <Switch label={t("adminReadiness.rehearse")} checked={isRehearsal} onChange={setRehearsal} />
        </ActionDialog>
    );
}

/** Somebody who has just sent a test looks for its result, so a good one is shown here instead of being folded. */
export const isGoodResult = ({ id, state }: LineProps): boolean =>
    state === "ready" && ["test", REHEARSAL].includes(id);

interface TestAlertsProps {
    found: Schemas["Readiness"];
    lines: LineProps[];
    reload: () => void;
}

export function TestAlerts({ found, lines, reload }: TestAlertsProps) {
    const t = useTranslation();
    const language = useLanguage();
    const { api } = useInboxStore();
    const action = useAsyncAction();
    const [isScheduling, setScheduling] = useState(false);
    const { last_test: test, next_test_at: next } = found;
    const stop = (): void => void action.run(() => api.scheduleTests(null)).then(reload);

    const results = lines.filter(isGoodResult);
    const isOfferedAbove = (id: string): boolean =>
        lines.some((line) => line.id === id && line.state === "gap" && line.step !== undefined);

    return (
        <section className="card test-alerts">
            <h2>{t("adminReadiness.tests")}</h2>
            {results.length > 0 && (
                <ul className="results">
                    {results.map((line) => (
                        <Line key={line.id} {...line} reload={reload} />
                    ))}
                </ul>
            )}
            <p className="sm muted">
                {next
                    ? t(found.tests_without_internet ? "adminReadiness.nextRehearsal" : "adminReadiness.nextTest", {
                          time: formatDateTime(next, language),
                      })
                    : t("adminReadiness.noSchedule")}
            </p>
            <div className="row">
                {!isOfferedAbove("test") && <SendTest onDone={reload} />}
                {!isOfferedAbove(REHEARSAL) && <Rehearse onDone={reload} />}
                <Button size="small" onClick={next ? stop : () => setScheduling(true)}>
                    {t(next ? "adminReadiness.stopSchedule" : "adminReadiness.schedule")}
                </Button>
            </div>
            <ErrorLine error={action.error} />
            {test && test.silent.length > 0 && (
                <details open={!test.open}>
                    <summary>
                        {t("adminReadiness.silent", { count: formatCount(found.people - test.answered, language) })}
                    </summary>
                    <ul>
                        {test.silent.map((person) => (
                            <li key={person.user_id}>
                                <bdi title={person.user_id}>{person.name}</bdi>{" "}
                                {person.dropped_out && (
                                    <span className="tag urgent">{t("adminReadiness.droppedOut")}</span>
                                )}
                            </li>
                        ))}
                    </ul>
                </details>
            )}
            {isScheduling && <ScheduleDialog onDone={reload} onClose={() => setScheduling(false)} />}
        </section>
    );
}
