/** While somebody types, tells the room and prepares its key, at most every ten seconds. */
import { useEffect, useRef } from "react";
import { useClient } from "../ClientContext.ts";

const TYPING_EVERY_MS = 10_000;

export function useTyping(roomId: string): (text: string) => void {
    const client = useClient();
    const sentAt = useRef(0);
    useEffect(
        () => () => {
            if (sentAt.current > 0) client.actions.setTyping(roomId, false);
        },
        [client, roomId],
    );
    return (text) => {
        const now = Date.now();
        if (text === "") {
            if (sentAt.current > 0) client.actions.setTyping(roomId, false);
            sentAt.current = 0;
        } else if (now - sentAt.current > TYPING_EVERY_MS) {
            sentAt.current = now;
            client.actions.setTyping(roomId, true);
            void client.prepareToSend(roomId);
        }
    };
}
