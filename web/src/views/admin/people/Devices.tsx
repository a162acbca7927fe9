/** The devices of a user. Only unverified ones are marked. */
import { LogOut, MonitorSmartphone, ShieldAlert } from "lucide-react";
import { useEffect, useState } from "react";
import { serverNow } from "../../../client/serverTime.ts";
import { verifiedDevices } from "../../../client/admin/verifiedDevices.ts";
import type { PersonDetails } from "../../../client/admin/admin.ts";
import { cleanName } from "../../../model/names.ts";
import { listTime } from "../../../model/time.ts";
import { IconButton } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { useClient } from "../../ClientContext.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import type { PersonAction } from "./personAction.ts";

/** The devices that the user has verified. Null until they are loaded. */
function useVerifiedDevices(userId: string): ReadonlySet<string> | null {
    const client = useClient();
    const [confirmed, set] = useState<ReadonlySet<string> | null>(null);
    useEffect(() => {
        let here = true;
        verifiedDevices(client, userId).then(
            (found) => here && set(found),
            () => undefined,
        );
        return () => {
            here = false;
        };
    }, [client, userId]);
    return confirmed;
}

export function Devices({ details, onAct }: { details: PersonDetails; onAct: (act: PersonAction) => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const confirmed = useVerifiedDevices(details.person.user_id);
    return (
        <div className="stack">
            <h4>{t("adminPeople.devices")}</h4>
            {details.devices.length === 0 && <p className="sm muted">{t("adminPeople.noDevices")}</p>}
            {details.devices.map((device) => {
                const name = cleanName(device.display_name, t("adminPeople.unnamedDevice"));
                const doubtful = confirmed !== null && device.has_keys && !confirmed.has(device.device_id);
                return (
                    <div key={device.device_id} className="card row device">
                        <MonitorSmartphone className="i" aria-hidden="true" />
                        <div className="grow">
                            <div className="b ell">
                                <Name of={name} />
                            </div>
                            <div className="sm dim">
                                {device.last_seen_at_ms
                                    ? t("adminPeople.seen", {
                                          time: listTime(device.last_seen_at_ms, serverNow(), language),
                                      })
                                    : t("adminPeople.notSeen")}
                            </div>
                            {doubtful && (
                                <div className="sm ct urgent row">
                                    <ShieldAlert className="i s" aria-hidden="true" />
                                    {t("adminPeople.unchecked")}
                                </div>
                            )}
                        </div>
                        <IconButton
                            label={t("adminPeople.logOutDevice", { name })}
                            onClick={() => onAct({ kind: "log-out", device: { id: device.device_id, name } })}
                        >
                            <LogOut className="i" aria-hidden="true" />
                        </IconButton>
                    </div>
                );
            })}
        </div>
    );
}
