/**
 * Microphone, camera and shared screen of this device. They belong to the call and not to its connection, so a change of
 * node opens no device again, and the browser does not ask again which screen to share.
 */
import { Store } from "../../model/store.ts";
import { deviceChoice, deviceProblem, type DeviceProblem } from "./deviceCheck.ts";

type InputDevice = "microphone" | "camera";
export type MediaSourceName = InputDevice | "screen" | "screenSound";

export interface LocalMediaState extends Record<MediaSourceName, MediaStreamTrack | null> {
    /** A muted microphone stays open, so that no word is lost when the user unmutes it. */
    muted: boolean;
    problem: { device: InputDevice; why: DeviceProblem } | null;
}

const VOICE = { autoGainControl: true, echoCancellation: true, noiseSuppression: true, voiceIsolation: true };
const PICTURE = { width: 1280, height: 720, frameRate: 30 };
const SCREEN = {
    video: { height: { max: 1440 }, frameRate: 15 },
    audio: { autoGainControl: false, noiseSuppression: false },
    selfBrowserSurface: "exclude",
};

export class LocalMedia extends Store<LocalMediaState> {
    /** The latest request for each device. Devices open slowly, and the user can switch them off meanwhile. */
    readonly #requests = { microphone: 0, camera: 0, screen: 0 };
    #stopped = false;

    constructor() {
        super({ microphone: null, camera: null, screen: null, screenSound: null, muted: true, problem: null });
    }

    async setMicrophone(on: boolean): Promise<void> {
        this.#change({ muted: !on });
        if (on) await this.openMicrophone();
    }

    /** Opens the microphone without unmuting it. */
    async openMicrophone(): Promise<void> {
        if (!this.getSnapshot().microphone) await this.#open("microphone");
    }

    async setCamera(on: boolean): Promise<void> {
        if (on) return this.#open("camera");
        this.#requests.camera += 1;
        this.#replace("camera", null);
    }

    /** Shares the screen of this device, with its sound if the browser allows it. */
    async setScreen(on: boolean): Promise<void> {
        const request = ++this.#requests.screen;
        // The user can close the browser's dialog without a choice.
        const stream = on ? await navigator.mediaDevices.getDisplayMedia(SCREEN).catch(() => null) : null;
        if (this.#stopped || request !== this.#requests.screen) return stopAll(stream);
        const picture = stream?.getVideoTracks()[0] ?? null;
        if (picture) picture.contentHint = "detail";
        picture?.addEventListener("ended", () => void this.setScreen(false));
        this.#replace("screen", picture);
        this.#replace("screenSound", stream?.getAudioTracks()[0] ?? null);
    }

    /** Closes all devices. */
    stop(): void {
        this.#stopped = true;
        for (const name of ["microphone", "camera", "screen", "screenSound"] as const) this.#replace(name, null);
    }

    async #open(device: InputDevice): Promise<void> {
        const request = ++this.#requests[device];
        const deviceId = deviceChoice.getSnapshot()[device] ?? undefined;
        const wanted = device === "camera" ? { video: { ...PICTURE, deviceId } } : { audio: { ...VOICE, deviceId } };
        try {
            const stream = await navigator.mediaDevices.getUserMedia(wanted);
            if (this.#stopped || request !== this.#requests[device]) return stopAll(stream);
            const track = stream.getTracks()[0] ?? null;
            track?.addEventListener("ended", () => this.#onUnplugged(device));
            this.#replace(device, track);
            if (this.getSnapshot().problem?.device === device) this.#change({ problem: null });
        } catch (error) {
            this.#change({ problem: { device, why: deviceProblem(error) } });
        }
    }

    /** Another microphone takes over. Another camera does not, because it could show what the user does not expect. */
    #onUnplugged(device: InputDevice): void {
        this.#replace(device, null);
        if (device === "microphone") void this.#open(device);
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
