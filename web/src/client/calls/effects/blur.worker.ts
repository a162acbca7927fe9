/** Answers each camera frame with one whose background is blurred, or with null after a failure. */
import { loadAndCompile, loadLiteRt, Tensor, type CompiledModel } from "@litertjs/core";
import runtimeUrl from "@litertjs/core/wasm/litert_wasm_compat_internal.wasm?url";
import modelUrl from "@mediapipe/selfie_segmentation/selfie_segmentation_landscape.tflite?url";
import loadRuntime from "virtual:litert-loader";
import { backgroundCover, COVER_HEIGHT, COVER_WIDTH } from "../../../model/backgroundCover.ts";

const FRAME_MS = 1000 / 24;

const small = new OffscreenCanvas(COVER_WIDTH, COVER_HEIGHT).getContext("2d", { willReadFrequently: true })!;
const large = new OffscreenCanvas(1, 1).getContext("2d")!;
const colours = new Float32Array(COVER_WIDTH * COVER_HEIGHT * 3);
let model: Promise<CompiledModel> | null = null;
let answeredAt = 0;

async function loadModel(): Promise<CompiledModel> {
    // LiteRT would import a script that defines `ModuleFactory`.
    Object.assign(globalThis, {
        importScripts: () => undefined,
        ModuleFactory: () => loadRuntime({ locateFile: () => runtimeUrl, printErr: () => undefined }),
    });
    await loadLiteRt("bundled.js");
    return loadAndCompile(modelUrl, { accelerator: "wasm" });
}

/** Returns for each pixel the probability that it shows a person. */
async function findPerson(pixels: Uint8ClampedArray): Promise<ArrayLike<number>> {
    model ??= loadModel();
    const loaded = await model;
    for (let from = 0, to = 0; from < pixels.length; from++) if (from % 4 < 3) colours[to++] = pixels[from]! / 255;
    const input = new Tensor(colours, [1, COVER_HEIGHT, COVER_WIDTH, 3]);
    const outputs = await loaded.run([input]);
    const person = outputs[0]!.toTypedArray().slice();
    for (const tensor of [input, ...outputs]) tensor.delete();
    return person;
}

async function blur(frame: ImageBitmap): Promise<ImageBitmap> {
    small.drawImage(frame, 0, 0, COVER_WIDTH, COVER_HEIGHT);
    const { data } = small.getImageData(0, 0, COVER_WIDTH, COVER_HEIGHT);
    small.putImageData(new ImageData(backgroundCover(data, await findPerson(data)), COVER_WIDTH), 0, 0);
    const { width, height } = frame;
    if (large.canvas.width !== width || large.canvas.height !== height) Object.assign(large.canvas, { width, height });
    large.drawImage(frame, 0, 0);
    large.drawImage(small.canvas, 0, 0, width, height);
    return large.canvas.transferToImageBitmap();
}

addEventListener("message", async ({ data: frame, ports: [reply] }: MessageEvent<ImageBitmap>) => {
    const blurred = await blur(frame).catch(() => null);
    frame.close();
    // The worker sets the pace, because browsers slow down the timers of hidden pages.
    await new Promise((resolve) => setTimeout(resolve, answeredAt + FRAME_MS - performance.now()));
    answeredAt = performance.now();
    reply?.postMessage(blurred, blurred ? [blurred] : []);
});
