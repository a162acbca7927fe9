/** The speaker that the user has chosen for calls, as an output of the page's audio context. */
import { deviceChoice } from "../../client/calls/deviceChoice.ts";

/**
 * Plays a node there until the signal aborts. Returns false if no speaker is chosen, or it is unplugged. The context itself
 * stays on the default speaker: an alert must not sound only in a headset on the desk.
 */
export async function playOnCallSpeaker(audio: AudioContext, node: AudioNode, signal: AbortSignal): Promise<boolean> {
    const { speaker } = deviceChoice.getSnapshot();
    if (!speaker || speaker === "default") return false;

    const element = new Audio();
    try {
        await element.setSinkId(speaker);
        if (signal.aborted) return true;

        const output = audio.createMediaStreamDestination();
        node.connect(output);
        element.srcObject = output.stream;
        signal.addEventListener("abort", () => {
            element.srcObject = null;
        });

        await element.play();
        return true;
    } catch {
        // The default speaker takes over.
        return false;
    }
}
