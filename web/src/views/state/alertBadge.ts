/** The number of alerts that wait for an answer. The navigation shows it without loading the code of alerts. */
import { WritableStore } from "../../model/store.ts";

export const alertBadge = new WritableStore(0);
