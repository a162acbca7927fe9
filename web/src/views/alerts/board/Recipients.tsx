/** Who is missing, and why. Officers enter answers that they received in other ways. */
import { useState } from "react";
import type { Schemas, Board, Recipient, Summary } from "../../../client/alerts/api.ts";
import { recipientPage, type Position } from "../../../client/alerts/recipients.ts";
import { NEED_HELP } from "../../../client/alerts/news.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Name } from "../../../design/Name.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import { clockTime } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Trans } from "../../Trans.tsx";
import { phoneUrl } from "../../../model/organisation.ts";
import { useTranslation, useLanguage } from "../../useTranslation.ts";
import { STATUS_LABELS, byStatus } from "./Figures.tsx";
import { Select, FormDialog, PersonButton } from "../../parts/controls.tsx";
import { CAUSE_LABELS, CHANNEL_LABELS, OUTCOME_LABELS, STAGE_LABELS, WAY_LABELS } from "../../parts/alertLabels.ts";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";
import { PHONE, useMedia } from "../../../design/useMedia.ts";

const REFRESH_MS = 2_000;

/** The message was accepted, or a phone has rung. */
const HANDED_OVER: readonly Schemas["DeliveryOutcome"][] = ["sent", "no_answer", "unconfirmed", "shared_phone"];

const FILTERS = {
    missing: ["not_reached", "no_answer"],
    not_reached: ["not_reached"],
    no_answer: ["no_answer"],
    answered: ["answered"],
} as const;
type Filter = keyof typeof FILTERS;

const FILTER_LABELS = { ...STATUS_LABELS, missing: "alerts.missing" } as const;

export function Recipients({ board, canAnswer }: { board: Board; canAnswer: boolean }) {
    const t = useTranslation();
    const counts = byStatus(board.totals);
    const countOf = (one: Filter): number => FILTERS[one].reduce((sum, status) => sum + counts[status], 0);
    const [chosenFilter, setFilter] = useState<Filter | null>(null);
    const filter = chosenFilter ?? (countOf("missing") === 0 && counts.answered > 0 ? "answered" : "missing");
    const [starts, setStarts] = useState<readonly Position[]>([]);
    const [sought, setSought] = useState<Schemas["Person"] | null>(null);
    const [answering, setAnswering] = useState<Recipient | null>(null);
    const start = starts.at(-1) ?? { statuses: FILTERS[filter], from: "" };
    const { value, error } = useServerData(
        alertsApiOf,
        ["recipients", board.alert.id, sought ?? start],
        async (api) =>
            sought
                ? { ...(await api.recipients(board.alert.id, { user_id: sought.user_id })), next: null }
                : recipientPage(api, board.alert.id, start),
        REFRESH_MS,
    );
    const options = (Object.keys(FILTERS) as Filter[]).map((one) => ({
        value: one,
        label: `${t(FILTER_LABELS[one])} ${countOf(one)}`,
    }));
    const show = (chosen: Filter, pages: readonly Position[] = []): void => {
        setFilter(chosen);
        setStarts(pages);
    };
    // On a phone, the names come before any button.
    const isPhone = useMedia(PHONE);
    const controls = (
        <>
            {" "}
            {sought ? (
                <Button onClick={() => setSought(null)}>{t("alerts.showAll")}</Button>
            ) : (
                <Segmented label={t("alerts.recipients")} value={filter} options={options} onChange={show} />
            )}
            <PersonButton label={t("alerts.findPerson")} onChoose={setSought} />
        </>
    );
    return (
        <div className="card al-box al-recipients">
            <div className="row wrap">
                <h2 className="grow">{t(isPhone && !sought ? FILTER_LABELS[filter] : "alerts.recipients")}</h2>
                {!isPhone && controls}
            </div>
            <ErrorLine error={error} />
            <section key={JSON.stringify(start)} className="al-scroll" aria-label={t("alerts.recipients")} tabIndex={0}>
                {value?.recipients.length === 0 ? (
                    <p className="muted">{t("alerts.nobody")}</p>
                ) : (
                    <RecipientTable
                        alert={board.alert}
                        recipients={value?.recipients ?? []}
                        onAnswer={canAnswer ? setAnswering : undefined}
                    />
                )}
                <Paging starts={starts} next={value?.next} onChange={(pages) => show(filter, pages)} />
            </section>
            {isPhone && <div className="row wrap">{controls}</div>}
            {answering && (
                <AnswerDialog alert={board.alert} person={answering.person} onClose={() => setAnswering(null)} />
            )}
        </div>
    );
}

interface PagingProps {
    starts: readonly Position[];
    next?: Position | null;
    onChange: (starts: readonly Position[]) => void;
}

function Paging({ starts, next, onChange }: PagingProps) {
    const t = useTranslation();
    return (
        <div className="row al-paging">
            {starts.length > 0 && <Button onClick={() => onChange(starts.slice(0, -1))}>{t("shell.back")}</Button>}
            {next && <Button onClick={() => onChange([...starts, next])}>{t("alerts.more")}</Button>}
        </div>
    );
}

interface TableProps {
    alert: Summary;
    recipients: Recipient[];
    /** The channels are about the alert itself, and would mislead in other lists. */
    withChannels?: boolean;
    onAnswer?: (recipient: Recipient) => void;
}

export function RecipientTable({ alert, recipients, withChannels = true, onAnswer }: TableProps) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <table className="tbl al-people">
            <thead>
                <tr>
                    <th>{t("alerts.person")}</th>
                    <th>{t("alerts.status")}</th>
                    {withChannels && <th>{t("alerts.channels")}</th>}
                    {onAnswer && <td />}
                </tr>
            </thead>
            <tbody>
                {recipients.map((recipient) => {
                    const { person, department, phone, deputy_of, answer, stage, remark } = recipient;
                    return (
                        <tr key={person.user_id}>
                            <td>
                                <Name of={person.name} className="b" />
                                {person.user_id.startsWith("place:") && (
                                    <>
                                        {" "}
                                        <span className="tag">{t("alerts.placeTag")}</span>
                                    </>
                                )}
                                <p className="muted">
                                    <bdi>{department}</bdi> {phone && <a href={phoneUrl(phone)}>{phone}</a>}
                                </p>
                                {deputy_of && <Trans of="alerts.deputyOf" name={<Name of={deputy_of.name} />} />}
                            </td>
                            <td>
                                {answer
                                    ? `${alert.answers[answer.choice - 1]} · ${clockTime(answer.at, language)} · ${t(WAY_LABELS[answer.way])}`
                                    : t(isBlocked(recipient) ? "alerts.cannotBeReached" : STAGE_LABELS[stage])}
                                {!recipient.has_device &&
                                    (stage === "waiting" || stage === "handed_over") &&
                                    !person.user_id.startsWith("place:") && (
                                        <p className="critical ct">{t("alerts.noDevice")}</p>
                                    )}
                                {!answer && recipient.sound_blocked && (
                                    <p className="critical ct">{t("alerts.soundBlocked")}</p>
                                )}
                                {remark && (
                                    <p className="al-remark b">
                                        <q dir="auto">{remark}</q>
                                    </p>
                                )}
                                {alert.check_in && answer?.choice === NEED_HELP && <Helper recipient={recipient} />}
                            </td>
                            {withChannels && (
                                <td>
                                    <Channels recipient={recipient} />
                                </td>
                            )}
                            {onAnswer && (
                                <td className="num">
                                    <Button size="small" onClick={() => onAnswer(recipient)}>
                                        {t("alerts.enterAnswer")}
                                    </Button>
                                </td>
                            )}
                        </tr>
                    );
                })}
            </tbody>
        </table>
    );
}

/** The officers of another site take over its people, which this board does not learn. */
function Helper({ recipient: { helper, site } }: { recipient: Recipient }) {
    const t = useTranslation();
    if (site) return null;

    return helper ? (
        <p>
            <Trans of="alerts.takenOverBy" name={<Name of={helper.name} />} />
        </p>
    ) : (
        <p className="critical ct">{t("alerts.notTakenOver")}</p>
    );
}

/** Whether something stands in the way on every channel that was tried. */
function isBlocked({ attempts, obstacles }: Recipient): boolean {
    const isOpen = (channel: string) => !obstacles.some((one) => one.channel === channel);
    return (
        obstacles.length > 0 &&
        obstacles.every(({ cause }) => cause !== "queued" && cause !== "no_notifications") &&
        !attempts.some(({ channel, outcome }) => HANDED_OVER.includes(outcome) && isOpen(channel))
    );
}

/** What became of the alert on each channel. An obstacle says more than "sent" or "failed so far". */
function Channels({ recipient: { attempts, obstacles } }: { recipient: Recipient }) {
    const t = useTranslation();
    const language = useLanguage();
    // Standard templates use every channel, so those that the server lacks share one line.
    const absent = attempts.filter(({ outcome }) => outcome === "not_configured").map(({ channel }) => channel);
    const lines = (["chat", "email", "sms", "voice"] as const)
        .filter((channel) => !absent.includes(channel))
        .map((channel) => {
            const attempt = attempts.find((one) => one.channel === channel);
            const cause = obstacles.find((one) => one.channel === channel)?.cause;
            const label = cause ? CAUSE_LABELS[cause] : attempt && OUTCOME_LABELS[attempt.outcome];
            const isFine = cause ? cause === "queued" : attempt?.outcome === "sent";
            return (
                label && (
                    <p key={channel} className={isFine ? "muted" : "critical ct"}>
                        {[t(CHANNEL_LABELS[channel]), t(label), attempt && clockTime(attempt.at, language)]
                            .filter(Boolean)
                            .join(" · ")}
                    </p>
                )
            );
        });

    return (
        <>
            {lines}
            {absent.length > 0 && (
                <p className="critical ct">
                    {absent.map((channel) => t(CHANNEL_LABELS[channel])).join(", ")} ·{" "}
                    {t("alerts.outcomeNotConfigured")}
                </p>
            )}
        </>
    );
}

function AnswerDialog({ alert, person, onClose }: { alert: Summary; person: Schemas["Person"]; onClose: () => void }) {
    const t = useTranslation();
    const [choice, setChoice] = useState(1);
    const [how, setHow] = useState("");
    return (
        <FormDialog
            title={t("alerts.enterAnswer")}
            label={t("alerts.save")}
            submit={(api) => api.answerFor(alert.id, person.user_id, { choice, how })}
            onClose={onClose}
        >
            <Name of={person.name} className="b" />
            <Select
                label={t("alerts.answer")}
                value={choice}
                options={alert.answers.map((answer, index) => [index + 1, answer] as const)}
                onChange={setChoice}
            />
            <Field
                label={t("alerts.howKnown")}
                hint={t("alerts.howKnownHint")}
                required
                maxLength={300}
                value={how}
                onChange={(event) => setHow(event.target.value)}
            />
        </FormDialog>
    );
}
