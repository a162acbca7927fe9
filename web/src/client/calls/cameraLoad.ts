/** Watches whether this computer keeps up with the call, and makes the camera's picture smaller if it does not. */
import { CameraSteps } from "../../model/cameraSteps.ts";
import type { LocalMedia } from "./localMedia.ts";
import { logged } from "../../model/failureLog.ts";

const SAMPLE_INTERVAL_MS = 1_000;
/** A page whose timers are this late also delays keys. */
const LAG_MAX_MS = 150;

/** Returns a function that stops watching. */
export function watchCameraLoad(media: LocalMedia, sender: () => RTCRtpSender | undefined): () => void {
    const steps = new CameraSteps(navigator.hardwareConcurrency);
    media.setCameraStep(steps.step);
    let last = performance.now();
    const timer = setInterval(async () => {
        const lagMs = performance.now() - last - SAMPLE_INTERVAL_MS;
        last = performance.now();
        if (!media.getSnapshot().camera) return;
        // Browsers delay the timers of hidden pages on purpose.
        let isOverloaded = lagMs > LAG_MAX_MS && !document.hidden;
        const report = await sender()?.getStats().catch(logged("cameraLoad", null));
        report?.forEach((entry) => {
            isOverloaded ||= entry.qualityLimitationReason === "cpu";
        });
        media.setCameraStep(steps.sample(isOverloaded));
    }, SAMPLE_INTERVAL_MS);
    return () => clearInterval(timer);
}
