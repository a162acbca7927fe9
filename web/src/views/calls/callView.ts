/** What is open of a call. */
import { WritableStore } from "../../model/store.ts";

/** The device check before a call. */
export const lobby = new WritableStore<{ roomId: string | null; camera: boolean } | null>(null);

/** The call is a small window, so that the user can read and write. */
export const minimised = new WritableStore(false);

/** What is open next to the pictures. */
export const callPanel = new WritableStore<"people" | "chat" | null>(null);
