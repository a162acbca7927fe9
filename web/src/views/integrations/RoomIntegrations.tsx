/** The page of a room's settings with the systems that write to it or read it. */
import { useState } from "react";
import type { HookKind } from "../../client/integrations/api.ts";
import { Button } from "../../design/Button.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { HookCard } from "./HookCard.tsx";
import { HookDialog, NEW_LABELS } from "./HookDialog.tsx";
import { useIntegrations } from "./useIntegrations.ts";

export default function RoomIntegrations({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const { value, error } = useIntegrations(["hooks of a room", roomId], (api) => api.roomHooks(roomId));
    const [creating, setCreating] = useState<HookKind | null>(null);
    if (!value) return <ErrorLine error={error} />;
    const { hooks, encrypted, can_create: kinds } = value;
    return (
        <div className="hooks">
            <p>{t("hooks.aboutRoom")}</p>
            {encrypted && <p className="hint">{t("hooks.aboutEncrypted")}</p>}
            <ErrorLine error={error} />
            <div className="row wrap">
                {kinds
                    .filter((kind) => kind === "incoming" || !encrypted)
                    .map((kind) => (
                        <Button key={kind} onClick={() => setCreating(kind)}>
                            {t(NEW_LABELS[kind])}
                        </Button>
                    ))}
            </div>
            {kinds.length === 0 && <p className="hint">{t("hooks.notAllowed")}</p>}
            {kinds.length > 0 && !kinds.includes("outgoing") && !encrypted && (
                <p className="hint">{t("hooks.outgoingNotAllowed")}</p>
            )}
            {hooks.length === 0 && <p className="muted">{t("hooks.none")}</p>}
            <ul className="hooks">
                {hooks.map((hook) => (
                    <HookCard
                        key={hook.id}
                        hook={hook}
                        encrypted={encrypted}
                        canChange={kinds.includes(hook.settings.kind)}
                        canDelete={value.can_delete}
                    />
                ))}
            </ul>
            {creating && (
                <HookDialog kind={creating} roomId={roomId} encrypted={encrypted} onClose={() => setCreating(null)} />
            )}
        </div>
    );
}
