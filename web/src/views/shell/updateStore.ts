/** Why the page should be reloaded: for a new version of the client, or to reach a new node. Set by `main.tsx`. */
import { WritableStore } from "../../model/store.ts";

export const reloadReason = new WritableStore<"update" | "newNode" | null>(null);
