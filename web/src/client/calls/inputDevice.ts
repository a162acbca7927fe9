/** The microphone or camera that the user has chosen, with its effect. It follows changes of the choice. */
import { CAMERA_STEPS } from "../../model/cameraSteps.ts";
import { Store } from "../../model/store.ts";
import { deviceChoice } from "./deviceChoice.ts";
import { BackgroundBlur } from "./effects/backgroundBlur.ts";
import type { Effect } from "./effects/effect.ts";
import { NoiseSuppression } from "./effects/noiseSuppression.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

export type InputKind = "microphone" | "camera";
/** `effect`: noise suppression or blur has failed. */
export type DeviceProblem = "blocked" | "missing" | "busy" | "effect";

export interface InputState {
    /** What others may hear or see. */
    track: MediaStreamTrack | null;
    /** The effect is being loaded. */
    preparing: boolean;
    problem: DeviceProblem | null;
}

const CLOSED: InputState = { track: null, preparing: false, problem: null };
const VOICE = { autoGainControl: true, echoCancellation: true, noiseSuppression: true, voiceIsolation: true };

export class InputDevice extends Store<InputState> {
    readonly #effect: Effect;
    /** Null while the device is off. Devices open slowly, and the user can switch them off meanwhile. */
    #use: AbortController | null = null;
    #unsubscribe: (() => void) | undefined;
    /** Exists from `open` to `close` of a microphone, also while there is none. */
    #watch: AbortController | null = null;
    /** The latest attempt to open the device. */
    #source: Promise<MediaStreamTrack> | null = null;

    constructor(private readonly kind: InputKind) {
        super(CLOSED);
        this.#effect = kind === "camera" ? new BackgroundBlur() : new NoiseSuppression();
    }

    get isOn(): boolean {
        return this.#use !== null;
    }

    /** Opens the device, unless it is open. */
    async open(): Promise<void> {
        if (this.kind === "microphone") this.#watch ??= this.#watchMicrophones();
        if (!this.#use) await this.#reopen();
    }

    /** Closes the device. Its effect stays loaded. */
    close(): void {
        this.#watch?.abort();
        this.#watch = null;
        this.#unsubscribe?.();
        this.#release(CLOSED);
    }

    /** Closes the device and frees its effect. */
    stop(): void {
        this.close();
        this.#effect.unload();
    }

    /** Opens the microphone again when the right one is plugged in, or when the user allows it after all. */
    #watchMicrophones(): AbortController {
        const watch = new AbortController();
        const { signal } = watch;

        const onDevices = (): void => void this.#switchToPreferred(signal).catch(logged("inputDevice"));
        navigator.mediaDevices?.addEventListener("devicechange", onDevices, { signal });

        const follow = (status: PermissionStatus): void =>
            status.addEventListener("change", () => status.state === "granted" && this.open(), { signal });
        navigator.permissions?.query({ name: "microphone" }).then(follow, logged("inputDevice"));

        return watch;
    }

    async #switchToPreferred(signal: AbortSignal): Promise<void> {
        const attempt = this.#source;
        // The state has the problem of a failed attempt.
        const current = await attempt?.then(
            (track) => track.getSettings(),
            () => null,
        );
        const microphones = (await navigator.mediaDevices.enumerateDevices()).filter(
            ({ kind }) => kind === "audioinput",
        );

        if (signal.aborted || this.getSnapshot().problem === "blocked") return;
        if (attempt !== this.#source) return this.#switchToPreferred(signal);

        // The system's default comes first. Its id can stay the same for another device, unlike its group.
        const chosen = microphones.find(({ deviceId }) => deviceId === this.#choice().id);
        const { groupId, deviceId } = chosen ?? microphones[0] ?? {};
        const isPreferred = current && current.groupId === groupId && (!chosen || current.deviceId === deviceId);
        if (!isPreferred) await this.#reopen();
    }

    #choice(): { id: string | null; withEffect: boolean } {
        const choice = deviceChoice.getSnapshot();
        return { id: choice[this.kind], withEffect: this.kind === "camera" ? choice.blur : choice.suppressNoise };
    }

    async #reopen(): Promise<void> {
        const { id, withEffect } = this.#choice();
        this.#release({ ...CLOSED, preparing: withEffect });
        this.#unsubscribe?.();
        this.#unsubscribe = deviceChoice.subscribe(() => {
            const now = this.#choice();
            if (now.id !== id || now.withEffect !== withEffect) void this.#reopen();
        });
        this.#use = new AbortController();
        const { signal } = this.#use;
        try {
            this.#source = capture(this.kind, id, withEffect);
            const source = await this.#source;
            if (signal.aborted) return source.stop();
            signal.addEventListener("abort", () => source.stop());
            source.addEventListener("ended", () => this.#onUnplugged(), { signal });
            if (!withEffect) this.#show({ ...CLOSED, track: source });
            else if (isBlurred(source)) this.#adoptBlurOfDevice(source, signal);
            else void this.#applyEffect(source, signal);
        } catch (error) {
            if (!signal.aborted) this.#release({ ...CLOSED, problem: deviceProblem(error) });
        }
    }

    #adoptBlurOfDevice(source: MediaStreamTrack, signal: AbortSignal): void {
        source.addEventListener("configurationchange", () => isBlurred(source) || this.#reopen(), { signal });
        this.#show({ ...CLOSED, track: source });
    }

    /** Without its effect, a microphone is still audible, but a camera shows nothing. */
    async #applyEffect(source: MediaStreamTrack, signal: AbortSignal): Promise<void> {
        const onFailure = (): void => {
            if (signal.aborted) return;
            this.#effect.unload();
            if (this.kind === "camera") this.#release({ ...CLOSED, problem: "effect" });
            else this.#show({ ...CLOSED, track: source.clone(), problem: "effect" });
        };
        if (this.kind === "microphone") this.#show({ ...CLOSED, track: source.clone(), preparing: true });
        try {
            const track = await this.#effect.apply(source, signal, onFailure);
            if (signal.aborted) track.stop();
            else this.#show({ ...CLOSED, track });
        } catch (error) {
            logFailure("inputDevice", error);
            onFailure();
        }
    }

    /** Another microphone takes over. Another camera does not, because it could show what the user does not expect. */
    #onUnplugged(): void {
        if (this.kind === "microphone") void this.#reopen();
        else this.close();
    }

    #release(state: InputState): void {
        this.#use?.abort();
        this.#use = null;
        this.#show(state);
    }

    #show(state: InputState): void {
        this.getSnapshot().track?.stop();
        this.set(state);
    }
}

/** Opens the device with this id, or the default one if it is missing. */
async function capture(kind: InputKind, id: string | null, withEffect: boolean): Promise<MediaStreamTrack> {
    // Browsers may ignore an id that is only preferred.
    const device = id ? { deviceId: { exact: id } } : {};
    const video = { ...CAMERA_STEPS[0], ...device, ...(withEffect && { backgroundBlur: true }) };
    try {
        const wanted = kind === "camera" ? { video } : { audio: { ...VOICE, ...device } };
        return (await navigator.mediaDevices.getUserMedia(wanted)).getTracks()[0]!;
    } catch (error) {
        if (id && deviceProblem(error) === "missing") return capture(kind, null, withEffect);
        throw error;
    }
}

const isBlurred = (track: MediaStreamTrack): boolean => track.getSettings().backgroundBlur === true;

function deviceProblem(error: unknown): DeviceProblem {
    const name = (error as { name?: string } | null)?.name;
    if (name === "NotAllowedError" || name === "SecurityError") return "blocked";
    return name === "NotFoundError" || name === "OverconstrainedError" || name === "TypeError" ? "missing" : "busy";
}
