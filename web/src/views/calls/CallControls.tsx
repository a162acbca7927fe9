/** The buttons of a call. */
import {
    Hand,
    MessageSquare,
    Mic,
    MicOff,
    Pause,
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
import { callPanel, minimised } from "./callView.ts";
import { TalkButton } from "./TalkButton.tsx";

interface ControlProps {
    icon: LucideIcon;
    label: string;
    className?: string;
    pressed?: boolean;
    disabled?: boolean;
    /** What is new behind the button. */
    count?: number;
    onClick: () => void;
}

function Control({ icon: Icon, label, className = "", pressed, disabled, count, onClick }: ControlProps) {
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
            {!!count && <span className="call-count" aria-hidden="true" data-count={count} />}
        </button>
    );
}

interface CallControlsProps {
    call: ActiveCall;
    state: ActiveCallState;
    hasChatPanel: boolean;
    unread: number;
    onHold?: () => void;
}

export function CallControls({ call, state, hasChatPanel, unread, onHold }: CallControlsProps) {
    const t = useTranslation();
    const { microphone, camera, screen, status } = state;
    const idle = status === "joining" || status === "ended";
    const talk = useStore(call.talk);
    const { role } = useStore(call.order);
    const sends = role !== "listener";
    const { isPhoneCall } = call.order;
    const canShare = sends && !isPhoneCall && "getDisplayMedia" in (navigator.mediaDevices ?? {});
    const isRaised = [...state.participants, ...state.listeners].some((one) => one.own && one.hand);
    const hand = {
        icon: Hand,
        label: t("calls.hand"),
        className: isRaised ? "on" : "",
        pressed: isRaised,
        disabled: idle,
        onClick: () => void call.gestures.toggleHand().catch(showError),
    };
    // A narrow screen has room for six buttons. Somebody who is muted needs the hand more than the microphone.
    const isNarrow = useMedia(PHONE) && canShare;
    const isHandInMenu = isNarrow && role !== "muted";
    const hold = onHold && { icon: Pause, label: t("calls.hold"), disabled: idle || !state.since, onClick: onHold };
    const overflow = [...(isHandInMenu ? [hand] : []), ...(hold ? [hold] : [])].map(toMenuItem);
    const openChat = (): void => {
        if (hasChatPanel) return callPanel.set(callPanel.getSnapshot() === "chat" ? null : "chat");
        minimised.set(true);
        router.go({ page: "chats", room: call.roomId });
    };
    return (
        <div className="call-controls" role="toolbar" aria-label={t("calls.controls")}>
            {talk.enabled && role === "speaker" ? (
                <TalkButton talk={call.talk} />
            ) : (
                sends &&
                !(isNarrow && role === "muted") && (
                    <Control
                        icon={microphone ? Mic : MicOff}
                        label={t(microphone ? "calls.mute" : "calls.muted")}
                        className={microphone ? "" : "off"}
                        pressed={!microphone}
                        disabled={idle || role === "muted"}
                        onClick={() => void call.setMicrophone(!microphone)}
                    />
                )
            )}
            {sends && !isPhoneCall && (
                <Control
                    icon={camera ? Video : VideoOff}
                    label={t("calls.camera")}
                    className={camera ? "" : "off"}
                    pressed={camera}
                    disabled={idle}
                    onClick={() => void call.setCamera(!camera)}
                />
            )}
            {!isHandInMenu && !isPhoneCall && <Control {...hand} />}
            {canShare && (
                <Control
                    icon={screen ? ScreenShareOff : ScreenShare}
                    label={t(screen ? "calls.sharing" : "calls.share")}
                    className={screen ? "on" : ""}
                    pressed={screen}
                    disabled={idle}
                    onClick={() => void call.setScreen(!screen)}
                />
            )}
            {!isPhoneCall && <Control icon={MessageSquare} label={t("calls.chat")} count={unread} onClick={openChat} />}
            <CallMenu call={call} overflow={overflow} mayFloat={!hasChatPanel} />
            <Control icon={PhoneOff} label={t("calls.leave")} className="leave" onClick={() => void call.leave()} />
        </div>
    );
}

function toMenuItem({ icon: Icon, label, pressed, disabled, onClick }: ControlProps) {
    return { icon: <Icon className="i" aria-hidden="true" />, label, checked: pressed, disabled, onSelect: onClick };
}
