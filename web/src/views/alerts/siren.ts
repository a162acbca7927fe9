/** The sound of a critical alert. It uses no timers, because browsers slow them down in hidden tabs. */
import { playOnCallSpeaker } from "../notifications/callSpeaker.ts";
import { speaker } from "../notifications/speaker.ts";
import { inCall } from "../state/screenLockStore.ts";

const LOUDNESS = 0.35;
const HEADSET_LOUDNESS = 0.1;

/** Sounds until the returned function is called. A drill is lower and slower. */
export function startSiren(drill: boolean): () => void {
    const audio = speaker();
    if (!audio) return () => undefined;
    const tone = new OscillatorNode(audio, { type: "triangle", frequency: drill ? 440 : 830 });
    const alternation = new OscillatorNode(audio, { type: "square", frequency: drill ? 0.5 : 1.5 });
    alternation.connect(new GainNode(audio, { gain: drill ? 50 : 130 })).connect(tone.frequency);
    tone.connect(new GainNode(audio, { gain: LOUDNESS })).connect(audio.destination);

    const headset = new AbortController();
    if (inCall.getSnapshot())
        void playOnCallSpeaker(audio, tone.connect(new GainNode(audio, { gain: HEADSET_LOUDNESS })), headset.signal);

    tone.start();
    alternation.start();
    navigator.vibrate?.(Array.from({ length: 99 }, () => 500));
    return () => {
        navigator.vibrate?.(0);
        headset.abort();
        tone.stop();
        alternation.stop();
    };
}
