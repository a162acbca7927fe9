/** The sound of an incoming call, until it is answered. */
import { canSound, speaker } from "../notifications/speaker.ts";

/** Two calls of an alphorn: rising, with a pause for speaking. */
const NOTES = [
    { at: 0, hz: 349, seconds: 0.35 },
    { at: 0.4, hz: 523, seconds: 0.35 },
    { at: 0.8, hz: 698, seconds: 0.7 },
];
const REPEAT_MS = 3_000;
const LOUDNESS = 0.2;

/** Rings until the returned function is called. */
export function ring(): () => void {
    const audio = speaker();
    if (!audio) return () => undefined;
    const output = audio.createGain();
    output.connect(audio.destination);
    const play = (): void => {
        navigator.vibrate?.([400, 200, 400]);
        if (!canSound()) return;
        for (const { at, hz, seconds } of NOTES) {
            const start = audio.currentTime + 0.02 + at;
            const tone = audio.createOscillator();
            const volume = audio.createGain();
            tone.type = "triangle";
            tone.frequency.value = hz;
            volume.gain.setValueAtTime(0, start);
            volume.gain.linearRampToValueAtTime(LOUDNESS, start + 0.03);
            volume.gain.exponentialRampToValueAtTime(0.0001, start + seconds);
            tone.connect(volume).connect(output);
            tone.start(start);
            tone.stop(start + seconds);
        }
    };
    play();
    const timer = setInterval(play, REPEAT_MS);
    return () => {
        clearInterval(timer);
        navigator.vibrate?.(0);
        output.disconnect();
    };
}
