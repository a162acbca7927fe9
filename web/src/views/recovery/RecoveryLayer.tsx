/** What history recovery shows by itself: dialogs, and requests in the banner slot. */
import { LifeBuoy } from "lucide-react";
import { useEffect, useMemo, useRef, useState } from "react";
import type { OfficerRequest } from "../../client/encryption/recovery/officerRequests.ts";
import { recoveryOf } from "../../client/encryption/recovery/recovery.ts";
import { CONSENTS_NEEDED } from "../../model/recovery.ts";
import { Button } from "../../design/Button.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { permission } from "../notifications/permission.ts";
import { postponeReminder, postponedUntil, securityDialog } from "../security/securityStore.ts";
import { banner, type Banner } from "../state/bannerStore.ts";
import { useTranslation } from "../useTranslation.ts";
import { AgreementDialog } from "./AgreementDialog.tsx";
import { OfficerDialog } from "./OfficerDialog.tsx";
import { OtherRequestDialog, RequestStoppedDialog } from "./OtherRequestDialog.tsx";
import { recoveryDialog } from "../state/recoveryStore.ts";
import { RequestDialog } from "./RequestDialog.tsx";
import "./recovery.css";

/** `busy`: another dialog about keys is open. */
export default function RecoveryLayer({ busy }: { busy: boolean }) {
    const recovery = recoveryOf(useClient());
    const dialog = useStore(recoveryDialog);
    const { other, restored } = useStore(recovery.ownRequest);
    const requests = useStore(recovery.officerRequests);
    const { state } = useStore(recovery.sealing);
    const until = useStore(postponedUntil);
    const [postponed, setPostponed] = useState("");
    useEffect(() => recovery.start(), [recovery]);
    useRestored(restored);
    useNotifications(requests);
    useRequestBanner();
    const close = (): void => recoveryDialog.set(null);
    if (busy) return null;
    if (other && other.id !== postponed)
        return <OtherRequestDialog key={other.id} request={other} onClose={() => setPostponed(other.id)} />;
    if (dialog?.kind === "stopped") return <RequestStoppedDialog {...dialog} onClose={close} />;
    if (dialog?.kind === "request") return <RequestDialog onClose={close} />;
    const request = dialog?.kind === "officer" ? requests?.find((one) => one.id === dialog.requestId) : undefined;
    if (request) return <OfficerDialog key={request.id} request={request} onClose={close} />;
    if (dialog?.kind === "agreement") return <AgreementDialog onClose={close} />;
    if (state === "undecided" && Date.now() > until) return <AgreementDialog onClose={postponeReminder} />;
    return null;
}

/** The keys are here again: the next loss should not need anybody's help. */
function useRestored(restored: boolean): void {
    const t = useTranslation();
    const client = useClient();
    const { ownRequest } = recoveryOf(client);
    const { unlocking } = client.keyring;
    useEffect(() => {
        if (!restored) return;
        ownRequest.acknowledgeRestored();
        recoveryDialog.set(null);
        toasts.show({ title: t("recovery.restored"), text: t("security.deviceDoneText") });
        if (!unlocking.getSnapshot().canAddPassword) securityDialog.set("key");
    }, [unlocking, restored, ownRequest, t]);
}

/** Notifies an officer who is looking elsewhere. */
function useNotifications(requests: readonly OfficerRequest[] | null): void {
    const t = useTranslation();
    const known = useRef(new Set<string>());
    useEffect(() => {
        for (const { id, person } of requests ?? []) {
            if (known.current.has(id)) continue;
            known.current.add(id);
            if (document.hasFocus() || permission.getSnapshot() !== "granted") continue;
            const title = t("recovery.officerBanner", { name: person.name });
            const options = { tag: id, icon: "/icon.svg" };
            try {
                const shown = new Notification(title, options);
                shown.onclick = () => {
                    shown.close();
                    window.focus();
                    recoveryDialog.set({ kind: "officer", requestId: id });
                };
            } catch {
                // Phones allow notifications from the service worker only.
                void navigator.serviceWorker?.ready.then((worker) => worker.showNotification(title, options));
            }
        }
    }, [requests, t]);
}

/** Requests that wait for this person: as an officer, or for the officers. */
function useRequestBanner(): void {
    const t = useTranslation();
    const recovery = recoveryOf(useClient());
    const [first] = useStore(recovery.officerRequests) ?? [];
    const { request } = useStore(recovery.ownRequest);
    const confirmed = request?.state === "open" ? request.officers.filter((officer) => officer.confirmed).length : null;
    const wanted = useMemo((): Banner | null => {
        const icon = <LifeBuoy className="i" aria-hidden="true" />;
        if (first) {
            const open = (): void => recoveryDialog.set({ kind: "officer", requestId: first.id });
            return {
                variant: "calm",
                icon,
                text: t("recovery.officerBanner", { name: first.person.name }),
                action: <Button onClick={open}>{t("recovery.review")}</Button>,
            };
        }
        if (confirmed === null) return null;
        const action = (
            <Button onClick={() => recoveryDialog.set({ kind: "request" })}>{t("recovery.showCodes")}</Button>
        );
        return {
            variant: "calm",
            icon,
            text: t("recovery.progress", { done: confirmed, total: CONSENTS_NEEDED }),
            action,
        };
    }, [first, confirmed, t]);
    const shown = useStore(banner);
    // Another banner may be more important: this one waits until the slot is free.
    useEffect(() => {
        if (wanted && shown === null) banner.set(wanted);
    }, [wanted, shown]);
    useEffect(
        () => () => {
            if (banner.getSnapshot() === wanted) banner.set(null);
        },
        [wanted],
    );
}
