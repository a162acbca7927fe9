/** What somebody without an account sees of a meeting's link: the way in, the call, and its end. */
import { Lock } from "lucide-react";
import { useEffect, useRef, useState, type FormEvent, type ReactNode } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { LocalMedia } from "../../client/calls/localMedia.ts";
import { toFailure } from "../../client/failures.ts";
import { describeLink, type Schemas } from "../../client/calls/meetingsApi.ts";
import { GuestVisit, type VisitState } from "../../client/meetings/guestVisit.ts";
import { isSharedComputer } from "../../client/session/sharedComputer.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Logo } from "../../design/Logo.tsx";
import { Name } from "../../design/Name.tsx";
import { Switch } from "../../design/Switch.tsx";
import { Toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { meetingCode } from "../../model/meetings.ts";
import { WritableStore } from "../../model/store.ts";
import { ActiveCallView } from "../calls/ActiveCallView.tsx";
import { callPanel } from "../calls/callView.ts";
import { DeviceSettings } from "../calls/DeviceSettings.tsx";
import { DialIn } from "../calls/DialIn.tsx";
import { WhoCanHear } from "../calls/TelephoneNotice.tsx";
import { errorMessage } from "../errorMessage.ts";
import { useContinuity } from "../state/connection.ts";
import { LanguageChoice } from "../signin/LanguageChoice.tsx";
import { useTranslation } from "../useTranslation.ts";
import { CLOSED_DOORS } from "./doors.ts";
import { GuestChat } from "./GuestChat.tsx";
import { MeetingTime } from "./MeetingTime.tsx";
import "../calls/calls.css";
import "./guest.css";

type LinkInfo = Schemas["LinkInfo"];
type Over = Extract<VisitState, { stage: "over" }>;

/** A meeting that is locked or full can open again. */
const CHECK_AGAIN_MS = 10_000;
const NO_VISIT = new WritableStore<VisitState | null>(null);

const ENDS: Partial<Record<Over["why"], TranslationKey>> = {
    left: "meetings.left",
    denied: "meetings.denied",
    removed: "meetings.removed",
    ended: "calls.ended",
    failed: "calls.failed",
    lost: "calls.interrupted",
};

export default function GuestPage({ onSignIn }: { onSignIn: () => void }) {
    const [code] = useState(() => meetingCode(location.hash) ?? "");
    const t = useTranslation();
    // It outlasts a reload, and ends with the tab.
    const [name, setName] = useState<string>(history.state?.guestName ?? "");
    const [visit, setVisit] = useState<GuestVisit | null>(null);
    const state = useStore(visit ?? NO_VISIT);
    const { info, problem } = useLink(code, state?.stage === "over");
    if (info && visit && state?.stage === "call")
        return <GuestCall visit={visit} call={state.call} title={info.title} />;
    const isOver = state?.stage === "over";
    return (
        <Frame info={info}>
            {isOver && !(problem && state.why === "denied") && (
                <p className="notice" role="alert">
                    {t(ENDS[state.why] ?? "meetings.visitOver")} {state.failure && t(errorMessage(state.failure))}
                </p>
            )}
            {problem && (!state || isOver) && (
                <p className="notice urgent" role="alert">
                    {t(problem)}
                </p>
            )}
            {isOver && !problem && <Button onClick={() => setVisit(null)}>{t("meetings.again")}</Button>}
            {info && !isOver && (state || !problem) && <Entrance {...{ code, info, name, setName, visit, setVisit }} />}
            {(!state || isOver) && info?.door !== "over" && (
                <Button variant="plain" onClick={onSignIn}>
                    {t("meetings.signIn")}
                </Button>
            )}
        </Frame>
    );
}

function GuestCall({ visit, call, title }: { visit: GuestVisit; call: ActiveCall; title: string }) {
    const messages = useStore(visit.messages);
    const [lastRead, setLastRead] = useState<string>();
    if (useStore(callPanel) === "chat" && lastRead !== messages.at(-1)?.id) setLastRead(messages.at(-1)?.id);
    const unread = messages.length - 1 - messages.findIndex(({ id }) => id === lastRead);
    const room = { id: call.roomId, name: title, avatar: null, kind: "room", encrypted: true, unread } as const;
    return (
        <main>
            <ActiveCallView call={call} room={room} chat={<GuestChat visit={visit} />} />
            <Toasts />
        </main>
    );
}

/** Loads what the link leads to, and again after a visit. */
function useLink(code: string, isOver: boolean): { info: LinkInfo | null; problem: TranslationKey | null } {
    const [info, setInfo] = useState<LinkInfo | null>(null);
    const [problem, setProblem] = useState<TranslationKey | null>(null);
    useEffect(() => {
        const load = (): Promise<void> =>
            describeLink(code).then(
                (found) => {
                    setInfo(found);
                    setProblem(found.door === "open" ? null : CLOSED_DOORS[found.door]);
                },
                (error) => {
                    const { kind } = toFailure(error);
                    setProblem(kind === "not-found" ? "meetings.unknownLink" : errorMessage(kind));
                },
            );
        const isFinal = problem === "meetings.unknownLink" || problem === "meetings.doorOver";
        if (isFinal) return;
        if (!problem || isOver) void load();
        const timer = problem ? setInterval(load, CHECK_AGAIN_MS) : undefined;
        return () => clearInterval(timer);
    }, [code, isOver, problem]);
    return { info, problem };
}

function Frame({ info, children }: { info: LinkInfo | null; children: ReactNode }) {
    const t = useTranslation();
    const title = info?.title ?? t("meetings.meeting");
    useEffect(() => {
        // The browser's history keeps the title.
        document.title = isSharedComputer() ? "Alphorn" : title;
    }, [title]);
    return (
        <main className="guest">
            <header className="row">
                <Logo />
                <b className="grow">
                    <Name of={info?.organisation ?? "Alphorn"} />
                </b>
                <LanguageChoice />
            </header>
            <div>
                <h1>
                    <Name of={title} />
                </h1>
                <p className="muted">
                    {info?.next && <MeetingTime next={info.next} />}
                    {info?.next && " · "}
                    {info && <Name of={info.organiser} />}
                </p>
            </div>
            {children}
        </main>
    );
}

interface EntranceProps {
    code: string;
    info: LinkInfo;
    name: string;
    setName: (name: string) => void;
    visit: GuestVisit | null;
    setVisit: (visit: GuestVisit) => void;
}

function Entrance({ code, info, name, setName, visit, setVisit }: EntranceProps) {
    const t = useTranslation();
    const nodes = useContinuity()?.nodeSelector;
    const [media] = useState(() => new LocalMedia());
    const [camera, setCamera] = useState(!info.town_hall);
    const isAnnounced = useStore(visit ?? NO_VISIT)?.stage === "waiting";
    const [lacksName, setLacksName] = useState(false);
    useEffect(() => void (info.town_hall || media.openMicrophone()), [media, info.town_hall]);
    useEffect(() => void media.setCamera(camera), [media, camera]);
    // A visit takes the devices over, and closes them at its end.
    const isHandedOver = useRef(false);
    useEffect(() => () => void (isHandedOver.current || media.close()), [media]);
    const submit = (event: FormEvent): void => {
        event.preventDefault();
        const hasName = /[\p{L}\p{N}]/u.test(name);
        setLacksName(!hasName);
        if (!hasName || !nodes || visit) return;
        const started = new GuestVisit(nodes, media);
        history.replaceState({ ...history.state, guestName: name }, "");
        isHandedOver.current = true;
        setVisit(started);
        void started.start(code, name);
    };
    return (
        <>
            {visit ? (
                <div className="notice guest-ask" role="status">
                    <b className="grow">{t(isAnnounced ? "meetings.waiting" : "meetings.asking")}</b>
                    <Button onClick={visit.leave}>{t("shell.cancel")}</Button>
                </div>
            ) : (
                <form className="guest-ask" onSubmit={submit}>
                    <Field
                        label={t("meetings.yourName")}
                        autoComplete="name"
                        autoFocus
                        maxLength={60}
                        value={name}
                        error={lacksName ? t("meetings.nameMissing") : null}
                        onChange={(event) => setName(event.target.value)}
                    />
                    <Button type="submit" variant="primary" size="big">
                        {t("meetings.ask")}
                    </Button>
                </form>
            )}
            {info.telephones === "allowed" ? (
                <WhoCanHear />
            ) : (
                <p className="sm muted">
                    <Lock className="i s" aria-hidden="true" /> {t("meetings.private")}
                </p>
            )}
            {info.archive !== "none" && <p className="sm muted">{t("meetings.archived")}</p>}
            <DialIn of={info.dial_in} />
            {info.town_hall ? (
                <p>{t("calls.listening")}</p>
            ) : (
                <DeviceSettings media={media}>
                    <Switch label={t("calls.withCamera")} checked={camera} onChange={setCamera} />
                </DeviceSettings>
            )}
        </>
    );
}
