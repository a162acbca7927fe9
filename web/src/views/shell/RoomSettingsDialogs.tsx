/** The dialogs for settings and export, above all pages. */
import { Suspense } from "react";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { openRoomSettings } from "../state/roomSettingsStore.ts";
import { lazy } from "../lazy.tsx";

const RoomSettings = lazy(() => language.loadNamespace("rooms").then(() => import("../roomSettings/RoomSettings.tsx")));
const ExportDialog = lazy(() => language.loadNamespace("rooms").then(() => import("../roomSettings/ExportDialog.tsx")));

export function RoomSettingsDialogs() {
    const open = useStore(openRoomSettings);
    if (!open) return null;
    const close = (): void => openRoomSettings.set(null);
    return (
        <Suspense fallback={null}>
            {open.what === "settings" ? (
                <RoomSettings roomId={open.roomId} onClose={close} />
            ) : (
                <ExportDialog roomId={open.roomId} onClose={close} />
            )}
        </Suspense>
    );
}
