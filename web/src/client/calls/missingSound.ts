/** Notices participants whose microphone is on, but of whom nothing is played: their key or their packets are missing. */
import { Track, type Participant } from "livekit-client";

/** Even a silent microphone sends a packet every 400 ms. A new key needs a second. */
const MISSING_AFTER_MS = 4_000;
const ASK_AFTER_MS = 2_000;

export class MissingSound {
    readonly #since = new WeakMap<Participant, number>();

    /** `askForKey` is called repeatedly while the sound is missing. */
    constructor(private readonly askForKey: (identity: string) => void) {}

    /** On a thin line, the server only sends the loudest voice. */
    check(participant: Participant, isLineThin: boolean): boolean {
        const now = performance.timeOrigin + performance.now();
        const microphone = participant.getTrackPublication(Track.Source.Microphone);
        const track = microphone?.track as { receiver?: RTCRtpReceiver } | undefined;
        const played = (track?.receiver?.getSynchronizationSources() ?? []).map(({ timestamp }) => timestamp);
        const isExpected = microphone?.isMuted === false && (!isLineThin || participant.isSpeaking);
        if (!isExpected || !this.#since.has(participant)) this.#since.set(participant, now);
        const missingMs = now - Math.max(this.#since.get(participant) ?? now, ...played);
        if (missingMs > ASK_AFTER_MS) this.askForKey(participant.identity);
        return missingMs > MISSING_AFTER_MS;
    }
}
