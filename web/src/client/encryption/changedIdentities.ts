/** Finds the members of an encrypted room who have reset their keys since this device first saw them. */
import type { MatrixClient } from "matrix-js-sdk";
import { CryptoEvent } from "matrix-js-sdk/lib/crypto-api/index.js";
import { logged } from "../../model/failureLog.ts";
import { cleanName } from "../../model/names.ts";
import { Identities } from "../sdk/identities.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";

export interface ChangedMember {
    userId: string;
    name: string;
}

/** Reports each of them, until the returned function is called. In a large room, somebody has always just done that. */
export function watchChangedIdentities(
    client: MatrixClient,
    roomId: string,
    report: (member: ChangedMember) => void,
): () => void {
    const room = client.getRoom(roomId);
    const identities = new Identities(client);

    const check = (userId: string): void => {
        const member = room?.hasEncryptionStateEvent() && !isLargeRoom(room) ? room.getMember(userId) : null;
        if (member?.membership !== "join" || userId === client.getUserId()) return;
        identities
            .find(userId)
            .then(
                (found) => found?.changed && report({ userId, name: cleanName(member.name, userId) }),
                logged("changedIdentities"),
            );
    };

    for (const { userId } of room?.getJoinedMembers() ?? []) check(userId);
    client.on(CryptoEvent.UserTrustStatusChanged, check);
    return () => void client.off(CryptoEvent.UserTrustStatusChanged, check);
}
