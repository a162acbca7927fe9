/** The number of requests that wait for this user; null if the organisation does not use approvals. */
import { WritableStore } from "../../model/store.ts";

export const approvalBadge = new WritableStore<number | null>(null);
