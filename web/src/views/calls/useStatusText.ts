/** One sentence about a call, or nothing while all is well. */
import { useRef } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import type { CallPhase, EndReason } from "../../model/callState.ts";
import { errorMessage } from "../errorMessage.ts";
import { useTranslation } from "../useTranslation.ts";

const PHASES: Record<Exclude<CallPhase, "connected" | "ended">, TranslationKey> = {
    dialling: "calls.calling",
    ringing: "calls.calling",
    busy: "calls.busyRinging",
    joining: "calls.joining",
    delayed: "calls.delayed",
    holding: "calls.holding",
    heldByPeer: "calls.heldByPeer",
    reconnecting: "calls.reconnecting",
    waitingForPeer: "calls.waitingForPeer",
};

const REASONS: Record<EndReason, TranslationKey> = {
    declined: "calls.declined",
    busy: "calls.busy",
    unanswered: "calls.unanswered",
    over: "calls.over",
    ended: "calls.ended",
    removed: "calls.removed",
    elsewhere: "calls.elsewhere",
    failed: "calls.failed",
    lost: "calls.interrupted",
};

/** `progress` describes a call to a phone, and replaces what would be said about its meeting. */
export function useStatusText(call: ActiveCall, name: string, progress?: string): string {
    const t = useTranslation();
    const { phase, ended, failure, participants, listeners, microphone, soundBlocked } = useStore(call);
    const talk = useStore(call.talk);
    const { preparingBlur } = useStore(call.media);
    const { role } = useStore(call.order);

    const wasSilenced = useRef(false);
    if (role !== "speaker" || microphone) wasSilenced.current = role !== "speaker";

    if (ended && failure) return `${t(REASONS[ended], { name })} ${t(errorMessage(failure))}`;
    // Without a failure of its own, the call has waited in vain: for the peer, or for the server to start the ringing.
    if (ended === "lost") return t("calls.peerLost", { name });
    if (ended === "failed") return `${t("calls.failed")} ${t("calls.noServer")}`;

    if (progress && (phase === "joining" || phase === "ended")) return progress;
    if (phase === "ended") return ended ? t(REASONS[ended], { name }) : "";
    if (phase !== "connected") return t(PHASES[phase], { name });

    if (soundBlocked) return t("calls.soundBlocked");
    if (role !== "speaker") return t(role === "muted" ? "calls.mutedByHost" : "calls.listening");
    if (wasSilenced.current) return t("calls.maySpeak");
    if (preparingBlur) return t("calls.blurPreparing");

    const speaker = talk.enabled && participants.find((one) => one.id === talk.speaker);
    if (speaker) return t("calls.talkOther", { name: speaker.person.name });
    if (participants.some((one) => one.paused)) return t("calls.thin");

    const isAlone = !call.direct && participants.every((one) => one.own) && listeners.length === 0;
    if (isAlone) return progress ?? t("calls.alone");

    return talk.enabled ? t("calls.talkHint") : "";
}
