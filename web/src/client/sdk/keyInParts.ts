/**
 * The crypto machine encrypts a room key for all devices in one task, which blocks the page for seconds if they are
 * thousands. Called with a growing list of users, it encrypts only for the added ones.
 */
import type { CryptoInternals } from "./internals.ts";

/** Each part reads the devices of the earlier ones again. */
const PARTS = 5;

/**
 * Returns a function that splits the next sharing in a room. That replaces a key which the room already has, because
 * members seem to have left.
 */
export function shareKeysInParts(
    crypto: CryptoInternals,
): (roomId: string, onProgress: (done: number) => void) => void {
    const { olmMachine, outgoingRequestProcessor } = crypto;
    const share = olmMachine.shareRoomKey.bind(olmMachine);
    const planned = new Map<string, (done: number) => void>();

    olmMachine.shareRoomKey = async (room, users, settings) => {
        const onProgress = planned.get(room.toString());
        planned.delete(room.toString());

        for (let part = 1; onProgress && part < PARTS; part++) {
            // The machine consumes the ids.
            const some = users.slice(0, (users.length * part) / PARTS).map((user) => user.clone());
            for (const request of await share(room, some, settings))
                await outgoingRequestProcessor.makeOutgoingRequest(request);

            onProgress(part / PARTS);
        }

        return share(room, users, settings);
    };

    return (roomId, onProgress) => void planned.set(roomId, onProgress);
}
