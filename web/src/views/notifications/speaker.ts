/**
 * The page's one audio context. Browsers start a context only after a click or key, and WebKit only right after it. So it
 * is started at the first chance, and kept running for the alert that comes hours later.
 */
import { WritableStore } from "../../model/store.ts";
import { logged } from "../../model/failureLog.ts";

/** A context that is allowed to start needs less than this. */
const START_MS = 3_000;

/** The browser refuses to play sound. */
export const soundBlocked = new WritableStore(false);

let context: AudioContext | undefined;

function create(): AudioContext {
    const audio = new AudioContext();
    const report = (): void => soundBlocked.set(audio.state !== "running");
    audio.addEventListener("statechange", report);
    setTimeout(report, START_MS);
    return audio;
}

/** Null without Web Audio, as in Apple's Lockdown Mode. */
export function speaker(): AudioContext | null {
    if (!("AudioContext" in globalThis)) {
        soundBlocked.set(true);
        return null;
    }
    context ??= create();
    if (context.state !== "running") void context.resume().catch(logged("speaker"));
    return context;
}

export const canSound = (): boolean => speaker()?.state === "running";

/** Called before the sign-in, whose click or key then already counts. */
export function startSpeakerAtGestures(): void {
    // Not `pointerdown`: the banner would disappear, and move the page, in the middle of a click.
    for (const type of ["click", "keydown", "visibilitychange"]) document.addEventListener(type, speaker, true);
}
