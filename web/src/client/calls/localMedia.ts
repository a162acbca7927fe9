/**
 * Microphone, camera and shared screen of this device. They belong to the call and not to its connection, so a change of
 * node opens no device again, and the browser does not ask again which screen to share.
 */
import { Store } from "../../model/store.ts";
import { InputDevice, type DeviceProblem, type InputKind } from "./inputDevice.ts";
import { logged } from "../../model/failureLog.ts";

export type MediaSourceName = InputKind | "screen" | "screenSound";

export interface LocalMediaState extends Record<MediaSourceName, MediaStreamTrack | null> {
    /** A muted microphone stays open, so that no word is lost when the user unmutes it. */
    muted: boolean;
    /** The camera is on, but has no track until its background can be blurred. */
    preparingBlur: boolean;
    /** The index of the size in which the picture is sent. */
    cameraStep: number;
    problems: readonly { device: InputKind; why: DeviceProblem }[];
}

const INPUTS = ["microphone", "camera"] as const;
const SCREEN = {
    video: { height: { max: 1440 }, frameRate: 15 },
    // The system's sound contains the voices of the call. Browsers that cannot leave them out cancel their echo.
    audio: { autoGainControl: false, noiseSuppression: false, restrictOwnAudio: true, echoCancellation: true },
    selfBrowserSurface: "exclude",
};

export class LocalMedia extends Store<LocalMediaState> {
    readonly #inputs = { microphone: new InputDevice("microphone"), camera: new InputDevice("camera") };
    /** The user can stop sharing while the browser's dialog is open. */
    #screenRequest = 0;
    /** The devices that are open unless the call is on hold. */
    readonly #wanted = { microphone: false, camera: false };
    #held = false;
    #stopped = false;

    constructor() {
        super({
            microphone: null,
            camera: null,
            screen: null,
            screenSound: null,
            muted: true,
            preparingBlur: false,
            cameraStep: 0,
            problems: [],
        });
        for (const device of INPUTS) this.#inputs[device].subscribe(() => this.#onInput(device));
    }

    async setMicrophone(on: boolean): Promise<void> {
        this.#change({ muted: !on });
        if (on) await this.openMicrophone();
    }

    /** Opens the microphone without unmuting it. */
    openMicrophone(): Promise<void> {
        return this.#switch("microphone", true);
    }

    setCamera(on: boolean): Promise<void> {
        return this.#switch("camera", on);
    }

    /** A call on hold has no open device. Microphone and camera return as they were, but a shared screen does not. */
    setHeld(held: boolean): void {
        // A camera that was unplugged or has failed must stay off.
        if (held) this.#wanted.camera = this.#inputs.camera.isOn;
        this.#held = held;

        for (const device of INPUTS) void this.#switch(device, this.#wanted[device]);
        if (held) void this.setScreen(false);
    }

    setCameraStep(cameraStep: number): void {
        if (cameraStep !== this.getSnapshot().cameraStep) this.#change({ cameraStep });
    }

    /** Shares the screen of this device, with its sound if the browser allows it. */
    async setScreen(on: boolean): Promise<void> {
        const request = ++this.#screenRequest;
        // The user can close the browser's dialog without a choice.
        const stream =
            on && !this.#held
                ? await navigator.mediaDevices.getDisplayMedia(SCREEN).catch(logged("localMedia", null))
                : null;
        if (this.#stopped || request !== this.#screenRequest) return stopAll(stream);
        const picture = stream?.getVideoTracks()[0] ?? null;
        if (picture) picture.contentHint = "detail";
        picture?.addEventListener("ended", () => void this.setScreen(false));
        this.#replace("screen", picture);
        this.#replace("screenSound", stream?.getAudioTracks()[0] ?? null);
    }

    /** Closes all devices for good. */
    stop(): void {
        this.#stopped = true;
        this.close();
    }

    close(): void {
        for (const device of INPUTS) this.#inputs[device].stop();
        this.#replace("screen", null);
        this.#replace("screenSound", null);
    }

    async #switch(device: InputKind, on: boolean): Promise<void> {
        this.#wanted[device] = on;

        if (on && !this.#held && !this.#stopped) await this.#inputs[device].open();
        else this.#inputs[device].close();
    }

    #onInput(device: InputKind): void {
        const { track, problem } = this.#inputs[device].getSnapshot();
        const others = this.getSnapshot().problems.filter((one) => one.device !== device);
        this.#change({
            [device]: track,
            preparingBlur: this.#inputs.camera.getSnapshot().preparing,
            problems: problem ? [...others, { device, why: problem }] : others,
        });
    }

    #replace(name: MediaSourceName, track: MediaStreamTrack | null): void {
        this.getSnapshot()[name]?.stop();
        this.#change({ [name]: track });
    }

    #change(change: Partial<LocalMediaState>): void {
        this.set({ ...this.getSnapshot(), ...change });
    }
}

function stopAll(stream: MediaStream | null): void {
    for (const track of stream?.getTracks() ?? []) track.stop();
}
