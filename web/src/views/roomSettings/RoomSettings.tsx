/** The settings of a room or space. */
import { Suspense, useMemo, useState } from "react";
import { RoomSettingsApi } from "../../client/rooms/roomSettings.ts";
import { RoomDetailsStore } from "../../client/rooms/roomDetails.ts";
import {
    ADMINISTRATOR_LEVEL,
    isAllowed,
    MODERATOR_LEVEL,
    requiredLevel,
    roleAt,
    type RoomAction,
} from "../../model/powerLevels.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { Segmented } from "../../design/Segmented.tsx";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { lazy } from "../lazy.tsx";
import { ROLE_LABELS } from "../people/roles.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { AccessPage } from "./AccessPage.tsx";
import { AddressesPage } from "./AddressesPage.tsx";
import { AdvancedPage } from "./AdvancedPage.tsx";
import { GeneralPage } from "./GeneralPage.tsx";
import type { PageProps } from "./pageProps.ts";
import { RolesPage } from "./RolesPage.tsx";
import { StickersPage } from "./StickersPage.tsx";
import "./roomSettings.css";

const RoomIntegrations = lazy(() =>
    language.loadNamespace("hooks").then(() => import("../integrations/RoomIntegrations.tsx")),
);

type Section = "general" | "access" | "roles" | "stickers" | "addresses" | "integrations" | "advanced";

export default function RoomSettings({ roomId, onClose }: { roomId: string; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const room = useStore(useMemo(() => new RoomDetailsStore(client.sdk, roomId), [client, roomId]));
    const settings = useMemo(() => new RoomSettingsApi(client.sdk, roomId), [client, roomId]);
    const action = useAsyncAction();
    const [section, setSection] = useState<Section>("general");
    if (!room) return null;
    const denialHint = (act: RoomAction): string | null => {
        if (isAllowed(room.powerLevels, client.session.userId, act)) return null;
        const level = requiredLevel(room.powerLevels, act);
        if (level !== ADMINISTRATOR_LEVEL && level !== MODERATOR_LEVEL) return t("governance.onlyLevel", { level });
        return t("governance.only", { role: t(ROLE_LABELS[roleAt(room.powerLevels, level)]) });
    };
    const props: PageProps = { room, settings, action, denialHint, onClose };
    const go = (to: Section): void => {
        action.clear();
        setSection(to);
    };
    return (
        <Dialog
            title={t("governance.title", { name: `\u2068${room.name}\u2069` })}
            closeLabel={t("shell.close")}
            onClose={onClose}
            wide
        >
            <div className="gov">
                <div className="row wrap">
                    <Segmented
                        label={t("governance.sections")}
                        value={section}
                        onChange={go}
                        options={[
                            { value: "general", label: t("governance.general") },
                            { value: "access", label: t("governance.access") },
                            { value: "roles", label: t("governance.roles") },
                            { value: "stickers", label: t("governance.stickers") },
                            { value: "addresses", label: t("governance.addresses") },
                            ...(room.isSpace
                                ? []
                                : [{ value: "integrations" as const, label: t("governance.integrations") }]),
                            { value: "advanced", label: t("governance.advanced") },
                        ]}
                    />
                    <span className="sm muted gov-saved" role="status">
                        {action.done}
                    </span>
                </div>
                <ErrorLine error={action.error} />
                {section === "general" && <GeneralPage {...props} />}
                {section === "access" && <AccessPage {...props} />}
                {section === "roles" && <RolesPage {...props} />}
                {section === "stickers" && <StickersPage {...props} />}
                {section === "addresses" && <AddressesPage {...props} />}
                {section === "integrations" && (
                    <ErrorBoundary of="layer">
                        <Suspense fallback={null}>
                            <RoomIntegrations roomId={roomId} />
                        </Suspense>
                    </ErrorBoundary>
                )}
                {section === "advanced" && <AdvancedPage {...props} />}
            </div>
        </Dialog>
    );
}
