/** Alerts that wait for an answer, and unread notices. The navigation shows it without loading the code of alerts. */
import { WritableStore } from "../../model/store.ts";

export const alertBadge = new WritableStore(0);
