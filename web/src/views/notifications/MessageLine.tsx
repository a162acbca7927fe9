/** The text of a notice within the page. It follows its message, like the system's notifications. */
import { previewOf } from "../../client/events/preview.ts";
import { useMessage } from "../data/useMessage.ts";
import { textOf } from "./banners.ts";

export function MessageLine({ roomId, eventId }: { roomId: string; eventId: string }) {
    const item = useMessage(roomId, eventId);

    return item && textOf({ preview: previewOf(item), editedAt: item.edit?.at });
}
