/** Explains why a message cannot be decrypted, and whether that will change. */
import { Hourglass, Lock } from "lucide-react";
import type { LockedReason, MessageItem } from "../../model/timeline.ts";
import { serverOf, siteOf } from "../../model/sites.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { useRoomId } from "../state/RoomIdContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { securityDialog } from "./securityStore.ts";

/** Reasons that no key from a colleague changes. */
const FINAL: Partial<Record<LockedReason, TranslationKey>> = {
    "before-joining": "security.lockedBeforeJoining",
    "sender-changed": "security.lockedChanged",
    "sender-unknown": "security.lockedSender",
};

interface Explanation {
    text: string;
    /** The key is expected. */
    waits?: boolean;
    /** This user can unlock the device. */
    unlocks?: boolean;
    /** A colleague needs this user's code. */
    needsCode?: boolean;
}

/** `count`: the number of messages, if `item` is the latest of several. */
export default function DecryptionError({ item, count = 1 }: { item: MessageItem; count?: number }) {
    const t = useTranslation();
    const { text, waits, unlocks, needsCode } = useExplanation(item);
    const Icon = waits ? Hourglass : Lock;
    const isEdit = item.content.type === "locked" && item.content.isEdit && item.content.reason !== "decrypting";
    return (
        <div className="locked">
            <Icon className="i s" aria-hidden="true" />
            <div>
                <p>
                    {count > 1 && <span className="dim">{t("timeline.lockedCount", { count })} </span>}
                    {isEdit && <b>{t("timeline.editLocked")} </b>}
                    {text}
                </p>
                {unlocks && (
                    <Button size="small" onClick={() => securityDialog.set("this-device")}>
                        {t("security.confirmDevice")}
                    </Button>
                )}
                {needsCode && (
                    <Button size="small" onClick={() => securityDialog.set("code")}>
                        {t("security.showOwnCode")}
                    </Button>
                )}
            </div>
        </div>
    );
}

function useExplanation({ content, sender, own, ...item }: MessageItem): Explanation {
    const t = useTranslation();
    const { security, keyring, sites, messages } = useClient();
    const roomId = useRoomId();
    const { state, backup, canDecryptBackup, otherDevices, recoveryKeyOpensBackup } = useStore(security);
    const list = useStore(sites);
    const { keysSince } = useStore(keyring.resets);
    useStore(keyring.missing);
    const reason = content.type === "locked" ? content.reason : "decrypting";
    const lacksEdit = content.type === "locked" && content.isEdit;
    const { id: eventId, at } = (lacksEdit && item.edit) || { id: item.eventId, at: item.at };
    if (reason === "invalid") return { text: "" };
    const gap = keyring.missing.stateOf(eventId ?? "");
    if (gap?.state === "code" && state !== "unverified")
        return { text: t("security.lockedCode", { name: messages.nameOf(roomId, gap.helper) }), needsCode: true };
    const isAsked = reason === "before-joining" && keyring.missing.isAwaited(eventId ?? "");
    if (isAsked) return { text: t("security.lockedNewcomer"), waits: true };
    const final = FINAL[reason];
    if (final) return { text: t(final) };
    if (state === "unknown" || reason === "decrypting") return { text: t("security.lockedOpening"), waits: true };
    if (state === "unverified" || (backup && !canDecryptBackup && (otherDevices > 0 || recoveryKeyOpensBackup)))
        return { text: t("security.lockedHere"), unlocks: true };
    const { name } = sender;
    if (!gap) return { text: t("security.lockedDamaged") };
    if (gap.state === "consent")
        return { text: t("security.lockedConsent", { name: messages.nameOf(roomId, gap.helper) }), waits: true };
    if (gap.state === "waiting" && !own && keysSince !== null && at < keysSince)
        return { text: t("security.lockedCodeLater", { name }), needsCode: true };
    if (own)
        return {
            text: t(gap.state === "lost" ? "security.lockedOwnLost" : "security.lockedOwn"),
            waits: gap.state !== "lost",
        };
    if (gap.state === "lost")
        return { text: t(gap.declined ? "security.lockedDeclined" : "security.lockedLost", { name }) };
    const site = list && siteOf(list, sender.id);
    if (site?.unreachable_since)
        return { text: t("security.lockedCutOff", { name: site.name ?? serverOf(sender.id) }), waits: true };
    return { text: t("security.lockedWaiting", { name }), waits: true };
}
