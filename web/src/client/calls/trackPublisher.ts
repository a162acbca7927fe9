/** Sends one source of this device through one connection. It sends a copy, which ends with the connection. */
import { AudioPresets, LocalAudioTrack, LocalVideoTrack, Track, type LocalParticipant } from "livekit-client";
import { CAMERA_STEPS } from "../../model/cameraSteps.ts";
import type { LocalMedia, MediaSourceName } from "./localMedia.ts";
import { logged } from "../../model/failureLog.ts";

const SOURCES: Record<MediaSourceName, Track.Source> = {
    microphone: Track.Source.Microphone,
    camera: Track.Source.Camera,
    screen: Track.Source.ScreenShare,
    screenSound: Track.Source.ScreenShareAudio,
};

export class TrackPublisher {
    #original: MediaStreamTrack | null = null;
    #copy: MediaStreamTrack | null = null;
    #published: LocalAudioTrack | LocalVideoTrack | null = null;
    #queue = Promise.resolve();
    #stopped = false;
    #cameraStep = 0;
    readonly #unsubscribe: () => void;

    constructor(
        private readonly participant: LocalParticipant,
        private readonly media: LocalMedia,
        private readonly name: MediaSourceName,
        private readonly onFailure: () => void,
    ) {
        this.#unsubscribe = media.subscribe(() => this.#onChange());
        this.#onChange();
    }

    stop(): void {
        this.#stopped = true;
        this.#unsubscribe();
        this.#copy?.stop();
        this.#published?.stop();
    }

    #isMuted(): boolean {
        const state = this.media.getSnapshot();
        return !state[this.name] || (this.name === "microphone" && state.muted);
    }

    #onChange(): void {
        // Switching off must not wait for a negotiation with the server.
        if (this.#copy && this.#isMuted()) this.#copy.enabled = false;
        if (this.media.getSnapshot()[this.name] !== this.#original) this.#copy?.stop();
        this.#queue = this.#queue.then(() => this.#apply()).catch(this.onFailure);
    }

    async #apply(): Promise<void> {
        if (this.#stopped) return;
        const original = this.media.getSnapshot()[this.name];
        if (original !== this.#original) await this.#replace(original);
        await this.#resize();
        await (this.#isMuted() ? this.#published?.mute() : this.#published?.unmute());
        if (this.#copy) this.#copy.enabled = !this.#isMuted();
    }

    async #resize(): Promise<void> {
        const { cameraStep } = this.media.getSnapshot();
        if (this.name !== "camera" || cameraStep === this.#cameraStep) return;
        this.#cameraStep = cameraStep;
        const { width, frameRate } = CAMERA_STEPS[cameraStep] ?? CAMERA_STEPS[0];
        // The longer side is limited, because phones are held upright.
        const limits = { width: { max: width }, height: { max: width }, frameRate: { max: frameRate } };
        // A picture that the browser cannot scale is sent as it is.
        await this.#copy?.applyConstraints(limits).catch(logged("trackPublisher"));
    }

    async #replace(original: MediaStreamTrack | null): Promise<void> {
        const copy = original?.clone() ?? null;
        // A microphone that changes while it is muted must not be audible for a moment.
        if (copy) copy.enabled = !this.#isMuted();
        this.#published?.mediaStreamTrack.stop();
        this.#original = original;
        this.#copy = copy;
        this.#cameraStep = 0;
        // Other clients show a tile as long as a screen is published. Devices stay published, and are muted.
        if (this.#published && (this.name === "screen" || this.name === "screenSound")) {
            await this.participant.unpublishTrack(this.#published);
            this.#published = null;
        }
        if (!copy) return;
        await this.#resize();
        if (this.#published) return void (await this.#published.replaceTrack(copy));
        this.#published = copy.kind === "audio" ? new LocalAudioTrack(copy) : new LocalVideoTrack(copy);
        if (this.#isMuted()) await this.#published.mute();
        const audioPreset = this.name === "microphone" ? AudioPresets.speech : AudioPresets.music;
        await this.participant.publishTrack(this.#published, { source: SOURCES[this.name], audioPreset });
    }
}
