/** The user's picture, the level of the microphone, and the choice of devices and effects. */
import { Volume2 } from "lucide-react";
import { useEffect, useRef, useState, type ReactNode } from "react";
import { deviceChoice, saveDeviceChoice } from "../../client/calls/deviceChoice.ts";
import type { DeviceProblem, InputKind } from "../../client/calls/inputDevice.ts";
import type { LocalMedia, LocalMediaState } from "../../client/calls/localMedia.ts";
import { watchLevel } from "../../client/calls/soundLevel.ts";
import { Button } from "../../design/Button.tsx";
import { Switch } from "../../design/Switch.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useTranslation } from "../useTranslation.ts";
import { playCallTone } from "./callTones.ts";

const PROBLEMS: Record<InputKind, Record<DeviceProblem, TranslationKey>> = {
    microphone: {
        blocked: "calls.microphoneBlocked",
        missing: "calls.microphoneMissing",
        busy: "calls.microphoneBusy",
        effect: "calls.noiseFailed",
    },
    camera: {
        blocked: "calls.cameraBlocked",
        missing: "calls.cameraMissing",
        busy: "calls.cameraBusy",
        effect: "calls.blurFailed",
    },
};

const DEVICES = {
    microphone: { label: "calls.microphone", type: "audioinput" },
    camera: { label: "calls.camera", type: "videoinput" },
    speaker: { label: "calls.speaker", type: "audiooutput" },
} as const;

/** `children` are shown below the picture. */
export function DeviceSettings({ media, children }: { media: LocalMedia; children?: ReactNode }) {
    const t = useTranslation();
    const state = useStore(media);
    const choice = useStore(deviceChoice);
    const devices = useDevices(state);
    return (
        <div className="lobby">
            <div className="stack">
                <Preview track={state.camera} preparing={state.preparingBlur} />
                <DeviceProblems problems={state.problems} className="critical ct" />
                {children}
                <Switch label={t("calls.blur")} checked={choice.blur} onChange={(blur) => saveDeviceChoice({ blur })} />
                <DeviceSelect kind="camera" all={devices} />
            </div>
            <div className="stack">
                <Level track={state.microphone} />
                <Switch
                    label={t("calls.noise")}
                    hint={t("calls.noiseHint")}
                    checked={choice.suppressNoise}
                    onChange={(suppressNoise) => saveDeviceChoice({ suppressNoise })}
                />
                <DeviceSelect kind="microphone" all={devices} />
                <DeviceSelect kind="speaker" all={devices} />
                <Button size="small" onClick={() => playCallTone("test")}>
                    <Volume2 className="i s" aria-hidden="true" />
                    {t("calls.testSpeaker")}
                </Button>
            </div>
        </div>
    );
}

/** Says what is wrong with microphone and camera. */
export function DeviceProblems({ problems, className }: Pick<LocalMediaState, "problems"> & { className: string }) {
    const t = useTranslation();
    if (problems.length === 0) return null;
    return (
        <p className={className} role="alert">
            {problems.map(({ device, why }) => t(PROBLEMS[device][why])).join(" ")}
        </p>
    );
}

/** Browsers only name devices after the user has allowed one, so the list is read again when one opens. */
function useDevices({ microphone, camera }: LocalMediaState): MediaDeviceInfo[] {
    const [devices, setDevices] = useState<MediaDeviceInfo[]>([]);
    useEffect(() => {
        const read = (): void => void navigator.mediaDevices?.enumerateDevices().then(setDevices, () => undefined);
        read();
        navigator.mediaDevices?.addEventListener("devicechange", read);
        return () => navigator.mediaDevices?.removeEventListener("devicechange", read);
    }, [microphone, camera]);
    return devices;
}

function Preview({ track, preparing }: { track: MediaStreamTrack | null; preparing: boolean }) {
    const t = useTranslation();
    const video = useRef<HTMLVideoElement>(null);
    useEffect(() => {
        if (video.current && track) video.current.srcObject = new MediaStream([track]);
    }, [track]);
    if (!track)
        return <div className="lobby-picture muted">{t(preparing ? "calls.blurPreparing" : "calls.cameraOff")}</div>;
    return (
        <video className="lobby-picture own" ref={video} autoPlay muted playsInline aria-label={t("calls.preview")} />
    );
}

function Level({ track }: { track: MediaStreamTrack | null }) {
    const t = useTranslation();
    const [level, setLevel] = useState(0);
    useEffect(() => (track ? watchLevel(track, setLevel) : setLevel(0)), [track]);
    return (
        <div>
            <meter className="lobby-level" value={level} max={1} aria-label={t("calls.level")} />
            <p className="sm muted">{t("calls.speak")}</p>
        </div>
    );
}

function DeviceSelect({ kind, all }: { kind: keyof typeof DEVICES; all: readonly MediaDeviceInfo[] }) {
    const t = useTranslation();
    const chosen = useStore(deviceChoice)[kind];
    const devices = all.filter((device) => device.kind === DEVICES[kind].type && device.deviceId !== "");
    if (devices.length < 2) return null;
    return (
        <label className="field">
            <span className="lab">{t(DEVICES[kind].label)}</span>
            <select
                className="in"
                name={kind}
                value={devices.find(({ deviceId }) => deviceId === chosen)?.deviceId ?? ""}
                onChange={({ target }) => saveDeviceChoice({ [kind]: target.value || null })}
            >
                <option value="">{t("calls.default")}</option>
                {devices.map(({ deviceId, label }) => (
                    <option key={deviceId} value={deviceId}>
                        {label}
                    </option>
                ))}
            </select>
        </label>
    );
}
