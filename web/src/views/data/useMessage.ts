/** A message by its id, in its present form. A view never keeps a message: it keeps the id, and calls this. */
import { useMemo } from "react";
import type { MessageState } from "../../client/history/messageSource.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";

export function useMessage(roomId: string, eventId: string): MessageState {
    const { messageSource } = useClient();

    return useStore(useMemo(() => messageSource.watch(roomId, eventId), [messageSource, roomId, eventId]));
}
