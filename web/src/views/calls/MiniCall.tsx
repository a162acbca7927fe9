/** The call as a small window, while the user reads and writes. */
import { Maximize2, Mic, MicOff, PhoneOff } from "lucide-react";
import type { ActiveCall, ActiveCallState } from "../../client/calls/activeCall.ts";
import { IconButton } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useTranslation } from "../useTranslation.ts";
import { Video } from "./CallStage.tsx";
import { minimised } from "./callView.ts";
import { DeviceProblems } from "./DeviceSettings.tsx";
import { TalkButton } from "./TalkButton.tsx";
import { TelephoneNotice } from "./TelephoneNotice.tsx";

export function MiniCall({ call, state, words }: { call: ActiveCall; state: ActiveCallState; words: string }) {
    const t = useTranslation();
    const talk = useStore(call.talk);
    const { problems } = useStore(call.media);
    const others = state.participants.filter((one) => !one.own);
    const shown = others.find((one) => one.screen) ?? others.find((one) => one.speaking) ?? others[0];
    const picture = shown?.screen ?? shown?.camera;
    return (
        <section className="call-mini" data-theme="dark" aria-label={t("calls.controls")}>
            <div className="call-mini-picture">
                {picture && <Video picture={picture} />}
                {shown && !picture && (
                    <MxcAvatar id={shown.person.id} name={shown.person.name} mxc={shown.person.avatar} size="l" />
                )}
            </div>
            <p className={words ? "sm" : "sm ell"}>{words || (shown && <Name of={shown.person.name} />)}</p>
            <TelephoneNotice trust={call.trust} />
            <DeviceProblems problems={problems} className="sm critical ct" />
            <div className="row">
                {talk.enabled ? (
                    <TalkButton talk={call.talk} />
                ) : (
                    <IconButton
                        label={t(state.microphone ? "calls.mute" : "calls.muted")}
                        aria-pressed={!state.microphone}
                        onClick={() => void call.setMicrophone(!state.microphone)}
                    >
                        {state.microphone ? (
                            <Mic className="i" aria-hidden="true" />
                        ) : (
                            <MicOff className="i" aria-hidden="true" />
                        )}
                    </IconButton>
                )}
                <IconButton label={t("calls.back")} onClick={() => minimised.set(false)}>
                    <Maximize2 className="i" aria-hidden="true" />
                </IconButton>
                <IconButton label={t("calls.leave")} className="leave" onClick={() => void call.leave()}>
                    <PhoneOff className="i" aria-hidden="true" />
                </IconButton>
            </div>
        </section>
    );
}
