/** A meeting with its link, and what hosts can change. Without an id, it begins with the form for a new one. */
import { useEffect, useState } from "react";
import type { MeetingDetails } from "../../client/calls/meetingsApi.ts";
import { serverNow } from "../../client/serverTime.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { useStore } from "../../design/useStore.ts";
import { longDate } from "../../model/time.ts";
import { saveFile } from "../admin/import/saveFile.ts";
import { DialIn } from "../calls/DialIn.tsx";
import { WhoCanHear } from "../calls/TelephoneNotice.tsx";
import { ErrorLine, ErrorText } from "../ErrorLine.tsx";
import { showError } from "../showError.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { ChangedDates, DateDialog } from "./DateDialog.tsx";
import { CLOSED_DOORS } from "./doors.ts";
import { MeetingForm, RECURRENCES } from "./MeetingForm.tsx";
import { MeetingTime } from "./MeetingTime.tsx";
import { enterMeeting } from "./meetingView.ts";
import { copyLink, useMeetings } from "./useMeetings.ts";

const UNSENT_CHECK_MS = 2_000;

const QUESTIONS = {
    replace: { title: "meetings.replaceLink", hint: "meetings.replaceHint" },
    cancel: { title: "meetings.cancel", hint: "meetings.cancelHint" },
} as const;

export function MeetingDialog({ id, onClose }: { id: string | null; onClose: () => void }) {
    const { api, reload } = useMeetings();
    const [details, setDetails] = useState<MeetingDetails | null>(null);
    const [step, setStep] = useState<"show" | "edit" | "date" | keyof typeof QUESTIONS>(id ? "show" : "edit");
    useEffect(() => {
        if (id) api.get(id).then(setDetails, showError).then(reload);
    }, [api, id, reload]);
    useEffect(() => {
        if (!details?.unsent.some(({ failure }) => !failure)) return;
        const refresh = (): Promise<void> => api.get(details.meeting.id).then(setDetails, () => undefined);
        const timer = setInterval(refresh, UNSENT_CHECK_MS);
        return () => clearInterval(timer);
    }, [api, details]);
    const show = (changed: MeetingDetails | null): void => {
        reload();
        if (!changed) return onClose();
        setDetails(changed);
        setStep("show");
    };
    if (step === "edit") return <MeetingForm before={details} onSaved={show} onClose={() => show(details)} />;
    if (!details) return null;
    if (step === "date") return <DateDialog details={details} onDone={show} />;
    if (step === "show") return <Overview details={details} onStep={setStep} onClose={onClose} />;
    const { id: current } = details.meeting;
    const confirm = async (): Promise<void> =>
        show(step === "replace" ? await api.replaceLink(current) : await api.cancel(current).then(() => null));
    return <Question of={step} onConfirm={confirm} onClose={() => setStep("show")} />;
}

interface OverviewProps {
    details: MeetingDetails;
    onStep: (step: "edit" | "date" | keyof typeof QUESTIONS) => void;
    onClose: () => void;
}

function Overview({ details, onStep, onClose }: OverviewProps) {
    const { meeting, is_host, door, unsent, invitees, dates } = details;
    const t = useTranslation();
    const language = useLanguage();
    const meetings = useMeetings();
    const sendsMail = useStore(meetings.list)?.sends_mail;
    const link = meetings.api.reachable(meeting.link);
    const recurrence = meeting.schedule?.recurrence ?? "once";
    const waitingMails = unsent.filter(({ failure }) => !failure).length;
    const save = (): Promise<void> =>
        meetings.api.invitation(meeting.id).then((text) => saveFile("meeting.ics", text, "text/calendar"), showError);
    const footer = (
        <>
            <Button onClick={() => copyLink(link)}>{t("meetings.copy")}</Button>
            <Button variant="primary" onClick={() => [onClose(), enterMeeting(meeting.link)]}>
                {t("calls.join")}
            </Button>
        </>
    );
    return (
        <Dialog title={meeting.title} closeLabel={t("shell.close")} onClose={onClose} footer={footer}>
            <div className="stack">
                {meeting.next && (
                    <p>
                        <MeetingTime next={meeting.next} />
                        {recurrence !== "once" && ` · ${t(RECURRENCES[recurrence])}`}
                    </p>
                )}
                <ChangedDates dates={dates} />
                <Field
                    label={t("meetings.link")}
                    readOnly
                    value={link}
                    hint={t("meetings.linkHint", { date: longDate(meeting.expires_at, serverNow(), language) })}
                    onFocus={(event) => event.target.select()}
                />
                <DialIn of={details.dial_in} />
                {details.telephones === "allowed" && <WhoCanHear />}
                {door !== "open" && <p className="notice urgent">{t(CLOSED_DOORS[door])}</p>}
                {sendsMail && invitees.length > 0 && (
                    <p className="sm muted" role="status">
                        {waitingMails > 0
                            ? t("meetings.mailsWaiting", { count: waitingMails })
                            : unsent.length === 0 && t("meetings.invited")}
                    </p>
                )}
                {unsent.map(
                    ({ invitee, failure }) =>
                        failure && (
                            <ErrorText key={invitee} text={t("meetings.notInvited", { invitee, reason: failure })} />
                        ),
                )}
                <div className="row wrap">
                    {meeting.schedule && (
                        <Button size="small" onClick={() => void save()}>
                            {t("meetings.calendarFile")}
                        </Button>
                    )}
                    {is_host && (
                        <>
                            <Button size="small" onClick={() => onStep("edit")}>
                                {t("meetings.edit")}
                            </Button>
                            {dates.length > 0 && (
                                <Button size="small" onClick={() => onStep("date")}>
                                    {t("meetings.changeDate")}
                                </Button>
                            )}
                            <Button size="small" onClick={() => onStep("replace")}>
                                {t("meetings.replaceLink")}
                            </Button>
                            <Button size="small" variant="outline-critical" onClick={() => onStep("cancel")}>
                                {t("meetings.cancel")}
                            </Button>
                        </>
                    )}
                </div>
            </div>
        </Dialog>
    );
}

function Question({
    of,
    onConfirm,
    onClose,
}: {
    of: keyof typeof QUESTIONS;
    onConfirm: () => Promise<void>;
    onClose: () => void;
}) {
    const t = useTranslation();
    const action = useAsyncAction();
    const { title, hint } = QUESTIONS[of];
    const footer = (
        <>
            <Button onClick={onClose}>{t("meetings.keep")}</Button>
            <Button
                variant="critical"
                busy={action.busy}
                disabled={action.busy}
                onClick={() => void action.run(onConfirm)}
            >
                {t(title)}
            </Button>
        </>
    );
    return (
        <Dialog title={t(title)} closeLabel={t("shell.close")} onClose={onClose} footer={footer}>
            <p>{t(hint)}</p>
            <ErrorLine error={action.error} />
        </Dialog>
    );
}
