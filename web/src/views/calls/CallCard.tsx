/** A call without its pictures: on hold, or on a locked screen. */
import { Mic, MicOff, PhoneOff, Play } from "lucide-react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useRoom } from "../rooms/useRoom.ts";
import { useTranslation } from "../useTranslation.ts";
import { useCalls } from "./callsOf.ts";
import { DeviceProblems } from "./DeviceSettings.tsx";
import { TalkButton } from "./TalkButton.tsx";
import { TelephoneNotice } from "./TelephoneNotice.tsx";
import { useLiveCall } from "./useLiveCall.ts";
import { useStatusText } from "./useStatusText.ts";

export function CallCard({ call, isLocked }: { call: ActiveCall; isLocked: boolean }) {
    const t = useTranslation();
    const { lines } = useCalls();
    const { phase, microphone } = useStore(call);
    const { problems } = useStore(call.media);
    const hasActive = useLiveCall(lines.active) !== null;

    // The name of a group can name a patient.
    const room = useRoom(call.roomId);
    const isPrivate = isLocked && !call.direct;
    const name = isPrivate ? t("calls.groupCall") : (room?.name ?? "");
    const status = useStatusText(call, name);
    const isActive = phase !== "holding" && phase !== "ended";

    return (
        <section className="call-card compact" data-phase={phase} aria-label={name}>
            <h2>
                <Name of={name} />
            </h2>
            <p role="status">
                {status} {isActive && microphone && <b>{t("calls.microphoneOn")}</b>}
            </p>
            <TelephoneNotice trust={call.trust} />
            <DeviceProblems problems={problems} className="critical ct" />
            <div className="row wrap">
                {isActive && <MicrophoneButton call={call} />}
                {phase === "holding" && !isPrivate && (
                    <Button variant="primary" onClick={() => lines.swap()}>
                        <Play className="i" aria-hidden="true" />
                        {t(hasActive ? "calls.swap" : "calls.resume")}
                    </Button>
                )}
                <Button onClick={() => void call.leave()}>
                    <PhoneOff className="i" aria-hidden="true" />
                    {t("calls.leave")}
                </Button>
            </div>
        </section>
    );
}

function MicrophoneButton({ call }: { call: ActiveCall }) {
    const t = useTranslation();
    const { microphone } = useStore(call);
    const { enabled } = useStore(call.talk);
    const { role } = useStore(call.order);

    if (role !== "speaker") return null;
    if (enabled) return <TalkButton talk={call.talk} />;

    const Icon = microphone ? Mic : MicOff;
    return (
        <Button aria-pressed={!microphone} onClick={() => void call.setMicrophone(!microphone)}>
            <Icon className="i" aria-hidden="true" />
            {t(microphone ? "calls.mute" : "calls.muted")}
        </Button>
    );
}
