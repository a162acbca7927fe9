import type { Room } from "matrix-js-sdk";

/**
 * The room in which the alert service writes to this user. The client shows its content under "My alerts" instead.
 * Nobody else can create a room as the service, and all its other rooms, such as those of incidents, have a name.
 */
export function isAlertRoom({ currentState, client }: Room): boolean {
    const creator = currentState.getStateEvents("m.room.create", "")?.getSender();

    return creator === `@_alerts:${client.getDomain()}` && !currentState.getStateEvents("m.room.name", "");
}
