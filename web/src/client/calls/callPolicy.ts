/** What the class of a room says about calls. The server enforces it. */
import type { MatrixClient } from "matrix-js-sdk";
import { fetchRoomClass, roomClasses } from "../compliance/status.ts";

/** Returns the name of the room's class if that forbids calls. */
export async function callsForbiddenBy(sdk: MatrixClient, roomId: string): Promise<string | null> {
    await fetchRoomClass(sdk, roomId);
    const rules = roomClasses.getSnapshot()[roomId]?.class;
    return rules?.forbids_calls ? rules.name : null;
}
