/** Which dialog of history recovery is open. */
import { WritableStore } from "../../model/store.ts";

export type RecoveryDialog =
    | { kind: "agreement" }
    | { kind: "request" }
    | { kind: "officer"; requestId: string }
    /** The person has withdrawn the request of an unknown device. */
    | { kind: "stopped"; device: string; opened: boolean };

export const recoveryDialog = new WritableStore<RecoveryDialog | null>(null);
