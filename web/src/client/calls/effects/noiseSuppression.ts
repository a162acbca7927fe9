/** Removes everything but voices from a microphone, with the neural network GTCRN in an audio worklet. */
import networkUrl from "@sapphi-red/web-noise-suppressor/gtcrn.wasm?url";
import workletUrl from "@sapphi-red/web-noise-suppressor/gtcrnWorklet.js?url";
import { LOAD_TIMEOUT_MS, within, type Effect } from "./effect.ts";
import { logged } from "../../../model/failureLog.ts";

const START_TIMEOUT_MS = 15_000;
const MONO = { channelCount: 1, channelCountMode: "explicit" } as const;

export class NoiseSuppression implements Effect {
    #audio: AudioContext | null = null;
    #filter: Promise<AudioWorkletNode> | null = null;

    async apply(source: MediaStreamTrack, signal: AbortSignal, onFailure: () => void): Promise<MediaStreamTrack> {
        this.#audio ??= new AudioContext({ sampleRate: 48_000 });
        const audio = this.#audio;
        this.#filter ??= within(LOAD_TIMEOUT_MS, loadFilter(audio));
        const filter = await this.#filter;
        await within(START_TIMEOUT_MS, audio.resume());
        signal.throwIfAborted();
        const input = audio.createMediaStreamSource(new MediaStream([source]));
        const output = new MediaStreamAudioDestinationNode(audio, MONO);
        input.connect(filter).connect(output);
        signal.addEventListener("abort", () => {
            input.disconnect();
            filter.disconnect();
        });
        // In both cases, the user would be silent without knowing it.
        filter.onprocessorerror = onFailure;
        audio.addEventListener("statechange", () => audio.state === "running" || onFailure(), { signal });
        return output.stream.getAudioTracks()[0]!;
    }

    unload(): void {
        this.#audio?.close().catch(logged("noiseSuppression"));
        this.#audio = null;
        this.#filter = null;
    }
}

async function loadFilter(audio: AudioContext): Promise<AudioWorkletNode> {
    const [{ GtcrnWorkletNode }, wasmBinary] = await Promise.all([
        // Importing it fails in browsers without audio worklets.
        import("@sapphi-red/web-noise-suppressor"),
        fetch(networkUrl).then((response) => response.arrayBuffer()),
        audio.audioWorklet.addModule(workletUrl),
    ]);
    // The worklet does not report that it cannot use the file.
    await WebAssembly.compile(wasmBinary);
    return Object.assign(new GtcrnWorkletNode(audio, { wasmBinary, maxChannels: 1 }), MONO);
}
