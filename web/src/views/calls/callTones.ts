/** How calls sound. Ringback, busy, call waiting and failure resemble the tones of European phone networks. */
import type { CallTone } from "../../model/callState.ts";
import type { Readable } from "../../model/store.ts";
import { playOnCallSpeaker } from "../notifications/callSpeaker.ts";
import { canSound, speaker } from "../notifications/speaker.ts";

interface Cadence {
    /** The pitch of each note in Hz. */
    notes: readonly number[];
    noteMs: number;
    pauseMs?: number;
    /** Without it, the tone sounds once. */
    periodMs?: number;
}

const CADENCES: Record<CallTone, Cadence> = {
    // The call of an alphorn.
    ring: { notes: [349, 523, 698], noteMs: 380, pauseMs: 20, periodMs: 3_000 },
    callWaiting: { notes: [425, 425], noteMs: 200, pauseMs: 200, periodMs: 4_000 },
    ringback: { notes: [425], noteMs: 1_000, periodMs: 5_000 },
    busyRingback: { notes: [425, 620, 620], noteMs: 400, pauseMs: 150, periodMs: 5_000 },
    connected: { notes: [587, 880], noteMs: 90 },
    held: { notes: [523, 659, 784], noteMs: 300, periodMs: 5_000 },
    holdReminder: { notes: [784, 784], noteMs: 120, pauseMs: 120, periodMs: 15_000 },
    reconnecting: { notes: [300, 300, 300], noteMs: 150, pauseMs: 100, periodMs: 3_000 },
    waitingForPeer: { notes: [380, 380], noteMs: 400, pauseMs: 200, periodMs: 4_000 },
    busy: { notes: [425, 425, 425], noteMs: 500, pauseMs: 500 },
    declined: { notes: [425, 425, 425, 425, 425], noteMs: 200, pauseMs: 200 },
    unanswered: { notes: [494, 392, 330], noteMs: 400, pauseMs: 50 },
    ended: { notes: [660, 330], noteMs: 220 },
    failed: { notes: [950, 1_400, 1_800], noteMs: 330 },
    telephone: { notes: [1_200, 900, 1_200], noteMs: 200, pauseMs: 40 },
    test: { notes: [523, 784, 1_047], noteMs: 250 },
};

const LOUDNESS = 0.1;
const RING_LOUDNESS = 0.2;
const RING_VIBRATION_MS = [400, 200, 400];
/** A note that starts or stops at once would click. */
const FADE_SECONDS = 0.015;
/** The time for the last note to reach the speaker. */
const OUTPUT_DELAY_MS = 1_000;

/** Plays a tone on the speaker for calls. Returns a function that stops it. */
export function playCallTone(tone: CallTone): () => void {
    const { periodMs } = CADENCES[tone];
    let round: AbortController | undefined;

    // Each round looks for the speaker again, so the tone follows a headset that comes or goes.
    const play = (): void => {
        round?.abort();
        round = new AbortController();
        void playRound(tone, round);
    };

    play();
    const timer = periodMs ? setInterval(play, periodMs) : undefined;

    return () => {
        clearInterval(timer);
        round?.abort();
        if (tone === "ring") navigator.vibrate?.(0);
    };
}

async function playRound(tone: CallTone, round: AbortController): Promise<void> {
    const isRing = tone === "ring";
    if (isRing) navigator.vibrate?.(RING_VIBRATION_MS);

    // A blocked context would play all notes later, when they are out of date.
    const audio = speaker();
    if (!audio || !canSound()) return;

    const output = new GainNode(audio, { gain: isRing ? RING_LOUDNESS : LOUDNESS });
    const isOnCallSpeaker = await playOnCallSpeaker(audio, output, round.signal);
    if (round.signal.aborted) return;

    // The user may not be wearing the headset when a call arrives.
    if (isRing || !isOnCallSpeaker) output.connect(audio.destination);
    round.signal.addEventListener("abort", () => output.disconnect());

    const { notes, noteMs, pauseMs = 0 } = CADENCES[tone];
    const stepMs = noteMs + pauseMs;
    for (const [index, hz] of notes.entries()) {
        const start = audio.currentTime + FADE_SECONDS + (index * stepMs) / 1_000;
        playNote(output, isRing ? "triangle" : "sine", hz, start, start + noteMs / 1_000);
    }

    setTimeout(() => round.abort(), notes.length * stepMs + OUTPUT_DELAY_MS);
}

function playNote(output: AudioNode, type: OscillatorType, hz: number, start: number, end: number): void {
    const envelope = output.context.createGain();
    envelope.gain.setValueAtTime(0, start).linearRampToValueAtTime(1, start + FADE_SECONDS);
    envelope.gain.setValueAtTime(1, end - FADE_SECONDS).linearRampToValueAtTime(0, end);

    const oscillator = output.context.createOscillator();
    oscillator.type = type;
    oscillator.frequency.value = hz;
    oscillator.connect(envelope).connect(output);
    oscillator.start(start);
    oscillator.stop(end);
}

const audibleCalls = new WeakSet<object>();

/** Plays the tones of a call from now on. They outlast its views, which disappear when the user hangs up. */
export function playTonesOf(call: Readable<{ tone: CallTone | null }>): void {
    if (audibleCalls.has(call)) return;
    audibleCalls.add(call);

    let playing: CallTone | null = null;
    let stop: (() => void) | null = null;
    const update = (): void => {
        const { tone } = call.getSnapshot();
        if (tone === playing) return;

        stop?.();
        playing = tone;
        stop = tone && playCallTone(tone);
    };

    call.subscribe(update);
    update();
}
