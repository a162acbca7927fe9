/** Blurs the background of a camera. Only frames that the worker has finished are drawn into the resulting track. */
import { LOAD_TIMEOUT_MS, within, type Effect } from "./effect.ts";

const FRAME_TIMEOUT_MS = 15_000;

export class BackgroundBlur implements Effect {
    #worker: Worker | null = null;

    async apply(source: MediaStreamTrack, signal: AbortSignal, onFailure: () => void): Promise<MediaStreamTrack> {
        const video = document.createElement("video");
        Object.assign(video, { muted: true, playsInline: true, srcObject: new MediaStream([source]) });
        signal.addEventListener("abort", () => Object.assign(video, { srcObject: null }));
        const canvas = document.createElement("canvas");
        const context = canvas.getContext("2d", { alpha: false })!;
        const drawFrame = async (): Promise<void> => {
            const frame = await createImageBitmap(video);
            if (signal.aborted) return frame.close();
            const blurred = await this.#blur(frame);
            const { width, height } = blurred;
            if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
            context.drawImage(blurred, 0, 0);
            blurred.close();
        };
        const drawAll = async (): Promise<void> => {
            while (!signal.aborted) await within(FRAME_TIMEOUT_MS, drawFrame());
        };
        await within(LOAD_TIMEOUT_MS, video.play().then(drawFrame));
        drawAll().catch(onFailure);
        const track = canvas.captureStream().getVideoTracks()[0]!;
        // Otherwise, browsers may encode a canvas like a shared screen.
        track.contentHint = "motion";
        return track;
    }

    unload(): void {
        this.#worker?.terminate();
        this.#worker = null;
    }

    #blur(frame: ImageBitmap): Promise<ImageBitmap> {
        this.#worker ??= new Worker(new URL("./blur.worker.ts", import.meta.url), { type: "module" });
        const worker = this.#worker;
        // With a channel for each frame, a late frame of the previous camera is never taken for this one.
        const { port1, port2 } = new MessageChannel();
        return new Promise<ImageBitmap>((resolve, reject) => {
            worker.onerror = () => {
                // It would never answer, and nobody may be waiting for this frame any more.
                this.unload();
                reject(new Error("the worker failed"));
            };
            port1.onmessage = ({ data }) => (data ? resolve(data) : reject(new Error("the blur failed")));
            worker.postMessage(frame, [frame, port2]);
        }).finally(() => port1.close());
    }
}
