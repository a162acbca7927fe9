/** A warning below a message whose sender is not certain. */
import { Suspense } from "react";
import { lazy } from "../lazy.tsx";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";

const ShieldLine = lazy(() => language.loadNamespace("keys").then(() => import("./ShieldLine.tsx")));

export function MessageShield({ roomId, eventId }: { roomId: string; eventId: string }) {
    const shield = useStore(useClient().trust.message(roomId, eventId));
    if (!shield) return null;
    return (
        <Suspense fallback={null}>
            <ShieldLine shield={shield} />
        </Suspense>
    );
}

/** The same warning for a message in an encrypted room that is known to be unencrypted. */
export function UnencryptedShield() {
    return (
        <Suspense fallback={null}>
            <ShieldLine shield="in-clear" />
        </Suspense>
    );
}
