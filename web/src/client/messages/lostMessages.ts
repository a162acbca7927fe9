/** The ids of the user's own messages that a server has lost, because it was restored from an older backup. */
import { WritableStore } from "../../model/store.ts";

export const lostMessages = new WritableStore<ReadonlySet<string>>(new Set());
