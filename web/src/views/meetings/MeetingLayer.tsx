/** What meetings show above the pages: the way in, reminders, and the people who wait for this host. */
import { useEffect, useState } from "react";
import { orderOf, type CallOrder } from "../../client/calls/callOrder.ts";
import { toFailure } from "../../client/failures.ts";
import { describeLink, type Meeting } from "../../client/calls/meetingsApi.ts";
import { admission } from "../../client/meetings/entering.ts";
import { serverNow } from "../../client/serverTime.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { isReminderDue, meetingCode } from "../../model/meetings.ts";
import { isQuiet } from "../../model/notifications.ts";
import { isTelephone } from "../../model/telephones.ts";
import { joinAtOnce, useCalls } from "../calls/callsOf.ts";
import { callPanel, lobby, minimised } from "../calls/callView.ts";
import { notifyInBackground } from "../calls/notify.ts";
import { Answers } from "../calls/PeoplePanel.tsx";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";
import { notificationPreferences } from "../notifications/preferences.ts";
import { playTone } from "../notifications/sounds.ts";
import { showError } from "../showError.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import { CLOSED_DOORS } from "./doors.ts";
import { MeetingTime } from "./MeetingTime.tsx";
import { entering, enterMeeting } from "./meetingView.ts";
import { copyLink, useMeetings } from "./useMeetings.ts";
import { logged } from "../../model/failureLog.ts";

const REMINDER_CHECK_MS = 15_000;

/** Opens the links of this server's meetings, from the address bar and from messages. */
export function MeetingEntry() {
    const code = useStore(entering);
    const { api } = useMeetings();
    useEffect(() => {
        const readAddress = (): void => {
            if (meetingCode(location.hash) === null) return;
            enterMeeting(location.href);
            history.replaceState(history.state, "", location.pathname);
        };
        const onClick = (event: MouseEvent): void => {
            const link = (event.target as Element).closest?.("a");
            if (!link || !api.reachable(link.href).startsWith(`${location.origin}/#/meet/`)) return;
            event.preventDefault();
            event.stopPropagation();
            enterMeeting(link.href);
        };
        readAddress();
        addEventListener("hashchange", readAddress);
        addEventListener("click", onClick, true);
        return () => {
            removeEventListener("hashchange", readAddress);
            removeEventListener("click", onClick, true);
        };
    }, [api]);
    return code !== null && <Entering key={code} code={code} />;
}

async function whyRefused(code: string, error: unknown, hasWaited: boolean): Promise<TranslationKey> {
    const { kind } = toFailure(error);
    if (kind === "not-found") return "meetings.unknownLink";
    if (kind !== "forbidden") return errorMessage(kind);
    if (hasWaited) return "meetings.denied";
    const door = (await describeLink(code).catch(logged("MeetingLayer", null)))?.door ?? "open";
    return door === "open" || door === "no_guests" ? "meetings.removed" : CLOSED_DOORS[door];
}

function Entering({ code }: { code: string }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const { api } = useMeetings();
    const calls = useCalls();
    const [message, setMessage] = useState<TranslationKey | null>(null);
    useEffect(() => {
        const stop = new AbortController();
        let hasWaited = false;
        const enter = async (): Promise<void> => {
            const { room_id: roomId, waits } = await api.enter(code);
            hasWaited = waits;
            if (waits) setMessage("meetings.waiting");
            const room = await admission(sdk, roomId, stop.signal);
            entering.set(null);
            minimised.set(false);
            if (calls.active.getSnapshot()?.roomId === roomId) return;
            // A link alone must not switch on anybody's microphone.
            if (orderOf(sdk, room).getSnapshot().role === "listener") joinAtOnce(calls, roomId, false);
            else lobby.set({ roomId, camera: true });
        };
        enter().catch(async (error) => stop.signal.aborted || setMessage(await whyRefused(code, error, hasWaited)));
        return () => stop.abort();
    }, [api, calls, code, sdk]);
    return (
        message && (
            <Dialog title={t("meetings.meeting")} closeLabel={t("shell.close")} onClose={() => entering.set(null)}>
                <p role="status">{t(message)}</p>
            </Dialog>
        )
    );
}

export function MeetingCards() {
    const meetings = useMeetings();
    const list = useStore(meetings.list)?.meetings ?? [];
    const activeRoom = useStore(useCalls().active)?.roomId;
    const [panel, isSmall] = [useStore(callPanel), useStore(minimised)];
    const [now, setNow] = useState(serverNow);
    const [dismissed, setDismissed] = useState<readonly string[]>([]);
    useEffect(() => {
        const timer = setInterval(() => setNow(serverNow()), REMINDER_CHECK_MS);
        return () => clearInterval(timer);
    }, []);
    const keyOf = ({ id, next }: Meeting): string => `${id} ${next?.start}`;
    const due = list.filter(
        (one) => one.next && !one.cancelled && isReminderDue(one.next.start, now) && !dismissed.includes(keyOf(one)),
    );
    const joined = due.find(({ room_id }) => room_id === activeRoom);
    if (joined) setDismissed([...dismissed, keyOf(joined)]);
    const isListed = (roomId: string): boolean => roomId === activeRoom && panel === "people" && !isSmall;
    return (
        <>
            {[...useStore(meetings.knockedOn)].map(([roomId, order]) => {
                const meeting = list.find(({ room_id }) => room_id === roomId);
                return (
                    meeting &&
                    !isListed(roomId) && (
                        <WaitingCard key={roomId} order={order} meeting={meeting} isJoined={roomId === activeRoom} />
                    )
                );
            })}
            {due.map((meeting) => (
                <Reminder
                    key={keyOf(meeting)}
                    meeting={meeting}
                    onDone={() => setDismissed([...dismissed, keyOf(meeting)])}
                />
            ))}
        </>
    );
}

/** Plays a tone and shows a notification, when a card appears. */
function useAttention(title: string, tag: string): void {
    const { notificationSettings } = useClient();
    useEffect(() => {
        if (isQuiet(notificationSettings.getSnapshot().quiet, new Date(serverNow()))) return;
        if (notificationPreferences.getSnapshot().sounds) playTone("mention");
        const shown = notifyInBackground(title, tag);
        return () => shown?.close();
    }, [notificationSettings, title, tag]);
}

function WaitingCard({ order, meeting, isJoined }: { order: CallOrder; meeting: Meeting; isJoined: boolean }) {
    const t = useTranslation();
    const { waiting } = useStore(order);
    const first = waiting.slice(0, 1);
    useAttention(t("meetings.somebodyWaits"), `waiting ${meeting.id}`);
    return (
        <section className="call-card" role="alertdialog" aria-label={t("meetings.somebodyWaits")}>
            <h2>
                <Trans
                    of="meetings.asksToJoin"
                    name={<Name of={first[0]?.name ?? ""} />}
                    title={<Name of={meeting.title} />}
                />
            </h2>
            {first.some(({ id }) => isTelephone(id)) && <p className="sm muted">{t("telephones.unproven")}</p>}
            {isJoined ? (
                <Answers order={order} people={first} />
            ) : (
                <span className="row">
                    <Button size="small" variant="primary" onClick={() => enterMeeting(meeting.link)}>
                        {t("calls.join")}
                    </Button>
                    <Button size="small" onClick={() => void order.deny(first[0]?.id ?? "").catch(showError)}>
                        {t("meetings.deny")}
                    </Button>
                </span>
            )}
            {waiting.length > 1 && isJoined && (
                <Button size="small" variant="plain" onClick={() => [minimised.set(false), callPanel.set("people")]}>
                    {t("meetings.waitingCount", { count: waiting.length })}
                </Button>
            )}
        </section>
    );
}

function Reminder({ meeting, onDone }: { meeting: Meeting; onDone: () => void }) {
    const t = useTranslation();
    useAttention(t("meetings.reminder"), `meeting ${meeting.id}`);
    return (
        <section className="call-card" role="alertdialog" aria-label={t("meetings.reminder")}>
            <h2>
                <Name of={meeting.title} />
            </h2>
            <p className="muted">{meeting.next && <MeetingTime next={meeting.next} />}</p>
            <span className="row">
                <Button variant="primary" onClick={() => [onDone(), enterMeeting(meeting.link)]}>
                    {t("calls.join")}
                </Button>
                <Button onClick={onDone}>{t("calls.notNow")}</Button>
            </span>
        </section>
    );
}

/** Nothing in other rooms than those of meetings. */
export function CopyLinkButton({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const { api, list } = useMeetings();
    const meeting = useStore(list)?.meetings.find(({ room_id }) => room_id === roomId);
    return (
        meeting && (
            <Button size="small" onClick={() => copyLink(api.reachable(meeting.link))}>
                {t("meetings.copy")}
            </Button>
        )
    );
}
