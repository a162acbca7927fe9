/** The calls of this tab, noted so that it can offer to rejoin them after a reload or a crash. */
import { logFailure } from "../../model/failureLog.ts";

const STORAGE_KEY = "alphorn.interrupted-calls";
/** How long after its interruption a call is offered. */
const OFFERED_MS = 300_000;

export interface InterruptedCall {
    roomId: string;
    /** Somebody who was muted returns muted. */
    microphone: boolean;
    camera: boolean;
    /** When the call was last running, by this device's clock. */
    at: number;
}

export function interruptedCalls(): InterruptedCall[] {
    try {
        const stored = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? "[]") as InterruptedCall[];
        return stored.filter(({ at }) => Math.abs(Date.now() - at) < OFFERED_MS);
    } catch (error) {
        logFailure("interruptedCalls", error);
        return [];
    }
}

/** Null forgets the call. */
export function noteCall(roomId: string, devices: Pick<InterruptedCall, "microphone" | "camera"> | null): void {
    const calls = interruptedCalls().filter((call) => call.roomId !== roomId);
    if (devices) calls.push({ roomId, ...devices, at: Date.now() });

    try {
        if (calls.length > 0) sessionStorage.setItem(STORAGE_KEY, JSON.stringify(calls));
        else sessionStorage.removeItem(STORAGE_KEY);
    } catch (error) {
        logFailure("interruptedCalls", error);
    }
}
