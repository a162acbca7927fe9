/** The current call: the whole window, or a small one above the page. */
import { X } from "lucide-react";
import { useEffect, useRef, useState, type ReactNode } from "react";
import { createPortal } from "react-dom";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import type { CallParticipant } from "../../client/calls/participants.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { useCloseOnBack } from "../../design/closeOnBack.ts";
import { useStore } from "../../design/useStore.ts";
import { useTranslation } from "../useTranslation.ts";
import { CallControls } from "./CallControls.tsx";
import { CallHeader, type CallRoom } from "./CallHeader.tsx";
import { CallStage, type Layout } from "./CallStage.tsx";
import { playTonesOf } from "./callTones.ts";
import { callPanel, minimised } from "./callView.ts";
import { DeviceProblems } from "./DeviceSettings.tsx";
import { floatingWindow } from "./floatingWindow.ts";
import { MiniCall } from "./MiniCall.tsx";
import { PeoplePanel } from "./PeoplePanel.tsx";
import { useCallKeys } from "./useCallKeys.ts";
import { useStatusText } from "./useStatusText.ts";
import { logged } from "../../model/failureLog.ts";

interface Props {
    call: ActiveCall;
    room: CallRoom | undefined;
    /** For guests, who have no page behind the call. */
    chat?: ReactNode;
    hostActions?: ReactNode;
    /** The progress of a call to a phone. */
    status?: string;
    /** Shown above the buttons. */
    extra?: ReactNode;
    onHold?: () => void;
    /** Starts a failed call again. */
    onRetry?: () => void;
}

export function ActiveCallView({ call, room, chat, hostActions, status, extra, onHold, onRetry }: Props) {
    const t = useTranslation();
    const state = useStore(call);
    const { problems } = useStore(call.media);
    const small = useStore(minimised);
    const panel = useStore(callPanel);
    useEffect(() => () => callPanel.set(null), []);
    const [layout, setLayout] = useState<Layout>("grid");
    const screen = useRef<HTMLElement>(null);
    const words = useStatusText(call, room?.name ?? "", status);
    const hasFailed = state.ended === "failed" || state.ended === "lost";
    useEffect(() => playTonesOf(call), [call]);
    const news = useAnnouncements(state.participants);
    const unread = room?.unread ?? 0;
    useCallKeys(call, !small);
    useCloseOnBack(!small && !chat, () => minimised.set(true));
    useCloseOnBack(!small && panel !== null, () => callPanel.set(null));
    useEffect(() => {
        if (!small) screen.current?.focus();
        return small ? () => floatingWindow.getSnapshot()?.close() : leaveFullScreen;
    }, [small]);
    useEffect(() => (small ? undefined : disableCoveredPage()), [small]);
    const floating = useStore(floatingWindow);
    const mini = <MiniCall call={call} state={state} words={words} />;
    return (
        <>
            <p className="sr" role="status">
                {news}
            </p>
            <p className="sr" role="status">
                {unread > 0 && !small && t("calls.chatUnread", { count: unread })}
            </p>
            {small ? (
                floating ? (
                    createPortal(mini, floating.document.body)
                ) : (
                    mini
                )
            ) : (
                <section
                    ref={screen}
                    className="call"
                    data-theme="dark"
                    data-status={state.status}
                    data-phase={state.phase}
                    tabIndex={-1}
                    aria-label={t("calls.controls")}
                >
                    <CallHeader
                        room={room}
                        trust={call.trust}
                        state={state}
                        layout={layout}
                        onLayout={setLayout}
                        onFullScreen={toggleFullScreen}
                        isPhoneCall={call.order.isPhoneCall}
                        hasPeople={!call.direct}
                        canMinimise={!chat}
                    />
                    <div className="call-middle">
                        <CallStage
                            participants={state.participants.filter((one) => one.own || state.status !== "ended")}
                            layout={layout}
                        />
                        {panel && state.status !== "ended" && (
                            <SidePanel title={t(panel === "chat" ? "calls.chat" : "meetings.people")}>
                                {panel === "chat" ? (
                                    chat
                                ) : (
                                    <PeoplePanel call={call} state={state}>
                                        {hostActions}
                                    </PeoplePanel>
                                )}
                            </SidePanel>
                        )}
                    </div>
                    <p className="call-status" role="status">
                        {words}
                    </p>
                    <DeviceProblems problems={problems} className="call-status problem" />
                    {extra}
                    {hasFailed && state.failure !== "calls-forbidden" && onRetry && (
                        <p className="call-status">
                            <Button variant="primary" onClick={onRetry}>
                                {t("calls.retry")}
                            </Button>
                        </p>
                    )}
                    <CallControls call={call} state={state} hasChatPanel={!!chat} unread={unread} onHold={onHold} />
                </section>
            )}
        </>
    );
}

function SidePanel({ title, children }: { title: string; children: ReactNode }) {
    const t = useTranslation();
    return (
        <section className="call-panel" aria-label={title}>
            <header className="row">
                <h2 className="grow">{title}</h2>
                <IconButton label={t("shell.close")} onClick={() => callPanel.set(null)}>
                    <X className="i" aria-hidden="true" />
                </IconButton>
            </header>
            {children}
        </section>
    );
}

/** Keeps keyboards and screen readers out of the page behind the call. Returns a function that undoes this. */
function disableCoveredPage(): () => void {
    const parts = document.querySelectorAll<HTMLElement>(".app > :is(nav, main, aside, [data-region])");
    for (const part of parts) part.inert = true;
    return () => {
        for (const part of parts) part.inert = false;
    };
}

/** The whole page fills the screen, because menus are outside the element of the call. */
function toggleFullScreen(): void {
    if (document.fullscreenElement) leaveFullScreen();
    else document.documentElement.requestFullscreen().catch(logged("ActiveCallView"));
}

function leaveFullScreen(): void {
    if (document.fullscreenElement) document.exitFullscreen().catch(logged("ActiveCallView"));
}

/** Tells screen readers who has come and gone, raised a hand, or reacted. */
function useAnnouncements(participants: readonly CallParticipant[]): string {
    const t = useTranslation();
    const [news, setNews] = useState("");
    const known = useRef<readonly CallParticipant[]>([]);
    useEffect(() => {
        const now = participants.filter((one) => !one.own);
        const left = known.current.filter(({ id }) => !now.some((one) => one.id === id));
        const lines = left.map(({ person: { name } }) => t("calls.left", { name }));
        for (const { id, person, hand, reaction } of now) {
            const before = known.current.find((one) => one.id === id);
            if (!before) lines.push(t("calls.joined", { name: person.name }));
            if (hand && !before?.hand) lines.push(t("calls.handRaised", { name: person.name }));
            if (reaction && reaction !== before?.reaction) lines.push(`${person.name} ${reaction}`);
        }
        known.current = now;
        if (lines.length > 0) setNews(lines.join(". "));
    }, [participants, t]);
    return news;
}
