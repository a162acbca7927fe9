/** Recognises the rooms of incidents. */
import type { AlphornClient } from "../client.ts";

/** The id of a room's incident. Only rooms that the alert service of this server has created have one. */
export function incidentOf({ sdk }: AlphornClient, roomId: string): string | null {
    const creation = sdk.getRoom(roomId)?.currentState.getStateEvents("m.room.create", "");
    const id: unknown = creation?.getContent()["io.alphorn.incident"];
    return typeof id === "string" && creation?.getSender() === `@_alerts:${sdk.getDomain()}` ? id : null;
}
