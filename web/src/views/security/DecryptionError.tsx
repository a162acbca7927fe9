/** Explains why a message cannot be decrypted, and what to do about it. */
import { Lock } from "lucide-react";
import type { LockedReason } from "../../model/timeline.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { securityDialog } from "./securityStore.ts";
import { serverOf, siteOf } from "../../model/sites.ts";

const REASONS: Record<LockedReason, TranslationKey> = {
    waiting: "security.lockedWaiting",
    "before-device": "security.lockedBeforeDevice",
    "before-joining": "security.lockedBeforeJoining",
    withheld: "security.lockedWithheld",
    "withheld-unverified": "security.lockedUnverified",
    "sender-changed": "security.lockedChanged",
    "sender-unknown": "security.lockedSender",
};
/** Reasons that this user can resolve. */
const RECOVERABLE: readonly LockedReason[] = ["waiting", "before-device", "withheld-unverified"];

interface Props {
    reason: LockedReason;
    sender: string;
    /** The number of messages, if there are several. */
    count?: number;
}

/** Keys from another server are late during a cut. A sender who could not fetch this device's keys withholds them. */
function useRemoteCause(reason: LockedReason, sender: string): string | null {
    const t = useTranslation();
    const list = useStore(useClient().sites);
    const site = list && siteOf(list, sender);
    if (!list || site === list.own) return null;
    const name = site?.name ?? serverOf(sender);
    if (reason === "withheld") return t("security.lockedRemoteWithheld", { name });
    if (reason !== "waiting") return null;
    return t(site?.unreachable_since ? "security.lockedCutOff" : "security.lockedRemote", { name });
}

export default function DecryptionError({ reason, sender, count = 1 }: Props) {
    const t = useTranslation();
    const remoteCause = useRemoteCause(reason, sender);
    const { security } = useClient();
    const { state, restoring, backup, canDecryptBackup, otherDevices } = useStore(security);
    const mendable = RECOVERABLE.includes(reason);
    const lost = reason === "before-device" && state !== "unverified" && !backup;
    const why =
        reason === "waiting" && !canDecryptBackup && otherDevices === 0 ? "security.lockedNotThere" : REASONS[reason];
    return (
        <div className="locked">
            <Lock className="i s" aria-hidden="true" />
            <div>
                <p>
                    {count > 1 ? t("timeline.lockedCount", { count }) : t("timeline.locked")}{" "}
                    <span className="dim">{remoteCause ?? t(lost ? "security.lockedLost" : why)}</span>
                    {reason === "before-device" && state !== "unverified" && (
                        <span className="dim"> {t("security.askSender")}</span>
                    )}
                </p>
                {mendable && state === "unverified" && (
                    <Button size="small" onClick={() => securityDialog.set("this-device")}>
                        {t("security.confirmDevice")}
                    </Button>
                )}
                {mendable && state !== "unverified" && backup && !canDecryptBackup && (
                    <Button size="small" onClick={() => securityDialog.set("this-device")}>
                        {t("security.openKept")}
                    </Button>
                )}
                {mendable && state !== "unverified" && canDecryptBackup && (
                    <Button size="small" disabled={restoring !== null} onClick={() => void security.restoreKeyBackup()}>
                        {restoring && restoring.total > 0
                            ? t("security.fetchingOf", { done: restoring.done, total: restoring.total })
                            : t("security.fetchAgain")}
                    </Button>
                )}
            </div>
        </div>
    );
}
