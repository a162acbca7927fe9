/** The number of new missed calls. The navigation shows it without loading the code of calls. */
import { WritableStore } from "../../model/store.ts";

export const missedBadge = new WritableStore(0);
