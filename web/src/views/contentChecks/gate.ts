/**
 * Everything that people write to a room passes `checkContent` before it is encrypted or stored for sending. The checker is
 * loaded after the start. Without it, nothing is sent.
 */
import type { AlphornClient } from "../../client/client.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import { WritableStore } from "../../model/store.ts";
import type { Outgoing } from "./outgoing.ts";

export const checker = new WritableStore<typeof import("./checker.tsx") | null>(null);

export async function loadChecker(): Promise<typeof import("./checker.tsx")> {
    const loaded = await loadWithRetry(() => import("./checker.tsx"));
    checker.set(loaded);
    return loaded;
}

/** Returns `true` at once if there is nothing to ask or to wait for, so that the next key belongs to the next message. */
export function checkContent(client: AlphornClient, outgoing: Outgoing): true | Promise<boolean> {
    try {
        if (checker.getSnapshot()?.isHarmless(client, outgoing)) return true;
    } catch {
        // The full check reports the failure.
    }
    return loadChecker()
        .then((loaded) => loaded.check(client, outgoing))
        .catch(() => {
            toasts.show({ title: t("composer.unchecked") });
            return false;
        });
}
