/** The page "Calls": meetings, calls that are running, and those of the last days. */
import { Phone, Settings2, Video } from "lucide-react";
import { useEffect, useState } from "react";
import { callsAvailable } from "../../client/calls/availability.ts";
import { serverNow } from "../../client/serverTime.ts";
import type { ListedCall } from "../../model/callList.ts";
import { cleanName, localpart } from "../../model/names.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { listTime } from "../../model/time.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { MeetingDialog } from "./MeetingDialog.tsx";
import { MeetingList } from "./MeetingList.tsx";
import { useMeetings } from "./useMeetings.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { showError } from "../showError.ts";
import { router } from "../router.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { callPerson, startCall, useCalls } from "../calls/callsOf.ts";
import { lobby } from "../calls/callView.ts";
import { LineTest } from "../calls/LineTest.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import "../calls/calls.css";

const OUTCOMES: Record<ListedCall["outcome"], TranslationKey> = {
    ringing: "callOthers.ringsNow",
    missed: "calls.missed",
    answered: "calls.answered",
    declined: "calls.declinedByYou",
    made: "calls.made",
};

export default function CallsPage({ test }: { test?: boolean }) {
    const t = useTranslation();
    const client = useClient();
    const calls = useCalls();
    const running = useStore(calls.running);
    const rooms = useStore(client.rooms);
    const past = useStore(calls.list).calls;
    const now = rooms.filter((room) => running.has(room.id));
    const { list, reload, hasFailed } = useMeetings();
    const isPartial = useStore(hasFailed);
    const isLoaded = useStore(list) !== null && !isPartial;
    useEffect(reload, [reload]);
    const meetings = useStore(list)?.meetings.filter(({ cancelled }) => !cancelled) ?? [];
    const [isCreating, setCreating] = useState(false);
    if (!useStore(callsAvailable))
        return <EmptyState title={t("shell.calls")}>{t("calls.lineUnavailable")}</EmptyState>;
    return (
        <>
            <header>
                <h2 className="grow">{t("shell.calls")}</h2>
                <IconButton label={t("calls.devices")} onClick={() => lobby.set({ roomId: null, camera: true })}>
                    <Settings2 className="i" aria-hidden="true" />
                </IconButton>
                <Button size="small" onClick={() => router.go({ page: "calls", test: true })}>
                    {t("calls.lineTest")}
                </Button>
            </header>
            {test && <LineTest onClose={() => router.go({ page: "calls" })} />}
            {isCreating && <MeetingDialog id={null} onClose={() => setCreating(false)} />}
            <div className="call-list">
                <p>
                    <Button variant="primary" onClick={() => setCreating(true)}>
                        <Video className="i" aria-hidden="true" />
                        {t("meetings.new")}
                    </Button>
                </p>
                {isPartial && <ErrorLine error="errors.notLoaded" />}
                {isLoaded && now.length + meetings.length + past.length === 0 && (
                    <EmptyState title={t("calls.none")}>{t("calls.noneWhy")}</EmptyState>
                )}
                {now.length > 0 && <h3>{t("calls.runningNow")}</h3>}
                <ul>
                    {now.map((room) => (
                        <li key={room.id}>
                            <RoomLink room={room} />
                            <Button variant="primary" size="small" onClick={() => startCall(calls, room.id, false)}>
                                {t("calls.join")}
                            </Button>
                        </li>
                    ))}
                </ul>
                <MeetingList meetings={meetings} />
                {past.length > 0 && <h3>{t("calls.earlier")}</h3>}
                <ul>
                    {past.map((call) => (
                        <PastCallRow key={`${call.roomId} ${call.at}`} call={call} />
                    ))}
                </ul>
            </div>
        </>
    );
}

function RoomLink({ room, note }: { room: RoomSummary; note?: string }) {
    return (
        <Link to={{ page: "chats", room: room.id }} className="row grow">
            <MxcAvatar id={room.person ?? room.id} name={room.name} mxc={room.avatar} kind={room.kind} />
            <span className="grow">
                <Name of={room.name} className="ell" />
                {note && <span className="sm muted call-note">{note}</span>}
            </span>
        </Link>
    );
}

function PastCallRow({ call }: { call: ListedCall }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const calls = useCalls();
    const room = client.rooms.find(call.roomId);
    if (!room && call.outcome === "made") return null;

    const note = `${t(OUTCOMES[call.outcome])} · ${listTime(call.at, serverNow(), language)}`;
    const callBack = (): void => {
        if (room) startCall(calls, call.roomId, call.video);
        else callPerson(client, calls, call.caller).catch(showError);
    };
    return (
        <li className={call.outcome}>
            {room ? <RoomLink room={room} note={note} /> : <Caller id={call.caller} note={note} />}
            <IconButton label={t("calls.callBack")} onClick={callBack}>
                <Phone className="i" aria-hidden="true" />
            </IconButton>
        </li>
    );
}

/** Stands for a room that the user has left. */
function Caller({ id, note }: { id: string; note: string }) {
    const name = cleanName(useClient().sdk.getUser(id)?.displayName, localpart(id));
    return (
        <span className="row grow">
            <MxcAvatar id={id} name={name} mxc={null} />
            <span className="grow">
                <Name of={name} className="ell" />
                <span className="sm muted call-note">{note}</span>
            </span>
        </span>
    );
}
