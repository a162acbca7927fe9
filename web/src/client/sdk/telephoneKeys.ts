/** A phone is a member of the meeting's room, but its device is the server's. So it gets no keys of the chat. */
import { isTelephone } from "../../model/telephones.ts";
import type { CryptoInternals } from "./internals.ts";

export function withholdFromTelephones(crypto: CryptoInternals): void {
    const { olmMachine } = crypto;

    const shareKey = olmMachine.shareRoomKey.bind(olmMachine);
    olmMachine.shareRoomKey = (room, users, settings) => {
        const people = users.filter((user) => !isTelephone(user.toString()));
        return shareKey(room, people, settings);
    };

    const shareHistory = crypto.shareRoomHistoryWithUser.bind(crypto);
    crypto.shareRoomHistoryWithUser = async (roomId, userId) => {
        if (!isTelephone(userId)) await shareHistory(roomId, userId);
    };
}
