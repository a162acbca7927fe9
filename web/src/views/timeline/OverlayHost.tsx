/** Shows menus and dialogs of the timeline. They are loaded on first use. */
import { Suspense, useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { focusComposer } from "../state/composerFocus.ts";
import { overlay } from "./overlays.ts";
import { lazy } from "../lazy.tsx";

const Overlays = lazy(() => import("./Overlays.tsx"));

const SETTLED_MS = 50;

export function OverlayHost() {
    const open = useStore(overlay) !== null;
    useEffect(() => {
        if (!open) return;
        const opener = document.activeElement;
        // After the menu has closed and returned the focus.
        return () => void setTimeout(() => focusComposer(opener), SETTLED_MS);
    }, [open]);
    return (
        open && (
            <Suspense fallback={null}>
                <Overlays />
            </Suspense>
        )
    );
}
