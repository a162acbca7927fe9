/** The room whose settings or export are open. */
import { WritableStore } from "../../model/store.ts";

export const openRoomSettings = new WritableStore<{ roomId: string; what: "settings" | "export" } | null>(null);
