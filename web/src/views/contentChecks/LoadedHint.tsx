/** Shows `CheckHint` as soon as the checker is loaded. */
import { useStore } from "../../design/useStore.ts";
import { checker } from "./gate.ts";
import type { Outgoing } from "./outgoing.ts";

export function LoadedHint(outgoing: Outgoing) {
    const checks = useStore(checker);
    return checks && <checks.CheckHint {...outgoing} />;
}
