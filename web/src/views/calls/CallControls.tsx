/** The buttons of a call. */
import {
    Hand,
    MessageSquare,
    Mic,
    MicOff,
    PhoneOff,
    ScreenShare,
    ScreenShareOff,
    Video,
    VideoOff,
    type LucideIcon,
} from "lucide-react";
import type { ActiveCall, ActiveCallState } from "../../client/calls/activeCall.ts";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { router } from "../router.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { CallMenu } from "./CallMenu.tsx";
import { minimised } from "./callView.ts";
import { TalkButton } from "./TalkButton.tsx";

interface ControlProps {
    icon: LucideIcon;
    label: string;
    className?: string;
    pressed?: boolean;
    disabled?: boolean;
    onClick: () => void;
}

function Control({ icon: Icon, label, className = "", pressed, disabled, onClick }: ControlProps) {
    return (
        <button
            type="button"
            className={`call-control ${className}`}
            aria-pressed={pressed}
            disabled={disabled}
            onClick={onClick}
        >
            <Icon className="i l" aria-hidden="true" />
            {label}
        </button>
    );
}

export function CallControls({ call, state }: { call: ActiveCall; state: ActiveCallState }) {
    const t = useTranslation();
    const { microphone, camera, status } = state;
    const idle = status === "joining" || status === "ended";
    const phone = useMedia(PHONE);
    const talk = useStore(call.talk);
    const hand = state.participants.some((one) => one.own && one.hand);
    const secondary = useSecondaryControls(call, state.screen, idle);
    return (
        <div className="call-controls" role="toolbar" aria-label={t("calls.controls")}>
            {talk.enabled ? (
                <TalkButton talk={call.talk} />
            ) : (
                <Control
                    icon={microphone ? Mic : MicOff}
                    label={t(microphone ? "calls.mute" : "calls.muted")}
                    className={microphone ? "" : "off"}
                    pressed={!microphone}
                    disabled={idle}
                    onClick={() => void call.setMicrophone(!microphone)}
                />
            )}
            <Control
                icon={camera ? Video : VideoOff}
                label={t("calls.camera")}
                className={camera ? "" : "off"}
                pressed={camera}
                disabled={idle}
                onClick={() => void call.setCamera(!camera)}
            />
            <Control
                icon={Hand}
                label={t("calls.hand")}
                className={hand ? "on" : ""}
                pressed={hand}
                disabled={idle}
                onClick={() => void call.gestures.toggleHand().catch(showError)}
            />
            {!phone && secondary.map((control, index) => <Control key={index} {...control} />)}
            <CallMenu call={call} overflow={phone ? secondary.map(toMenuItem) : []} />
            <Control icon={PhoneOff} label={t("calls.leave")} className="leave" onClick={() => void call.leave()} />
        </div>
    );
}

/** The buttons that move into the menu on a phone. */
function useSecondaryControls(call: ActiveCall, sharing: boolean, idle: boolean): ControlProps[] {
    const t = useTranslation();
    const share = {
        icon: sharing ? ScreenShareOff : ScreenShare,
        label: t(sharing ? "calls.sharing" : "calls.share"),
        className: sharing ? "on" : "",
        pressed: sharing,
        disabled: idle,
        onClick: () => void call.setScreen(!sharing),
    };
    const openChat = (): void => {
        minimised.set(true);
        router.go({ page: "chats", room: call.roomId });
    };
    const chat = { icon: MessageSquare, label: t("calls.chat"), onClick: openChat };
    return "getDisplayMedia" in (navigator.mediaDevices ?? {}) ? [share, chat] : [chat];
}

function toMenuItem({ icon: Icon, label, pressed, disabled, onClick }: ControlProps) {
    return { icon: <Icon className="i" aria-hidden="true" />, label, checked: pressed, disabled, onSelect: onClick };
}
