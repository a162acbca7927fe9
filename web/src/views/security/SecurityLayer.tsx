/** Dialogs and banners about encryption keys that open by themselves. */
import { KeyRound, Lock, ShieldQuestionMark } from "lucide-react";
import { Suspense, useEffect, useState } from "react";
import type { SecurityView } from "../../client/encryption/security.ts";
import { unlockWithPasswordFromNowOn } from "../../client/keyring/passwords.ts";
import { signInUnlocks, type LockView } from "../../model/keyStatus.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { banner } from "../state/bannerStore.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { PasswordPrompt } from "./PasswordPrompt.tsx";
import { firstRunDone, postponeReminder, postponedUntil, securityDialog } from "./securityStore.ts";
import { lazy } from "../lazy.tsx";
import "./security.css";

const Guide = lazy(() => import("./SetupGuide.tsx").then(({ SetupGuide }) => ({ default: SetupGuide })));
const KeyDialog = lazy(() =>
    import("./RecoveryKeyDialog.tsx").then(({ RecoveryKeyDialog }) => ({ default: RecoveryKeyDialog })),
);
const ThisDevice = lazy(() =>
    import("./VerifyDeviceDialog.tsx").then(({ VerifyDeviceDialog }) => ({ default: VerifyDeviceDialog })),
);
const VerifyDialog = lazy(() => import("./VerifyDialog.tsx").then(({ VerifyDialog }) => ({ default: VerifyDialog })));

const ChangedPassword = lazy(() =>
    import("./ChangedPasswordDialog.tsx").then(({ ChangedPasswordDialog }) => ({ default: ChangedPasswordDialog })),
);
const RecoveryLayer = lazy(() => import("../recovery/RecoveryLayer.tsx"));

const REMINDERS = {
    "this-device": { Icon: ShieldQuestionMark, text: "security.remindDevice", label: "security.confirmDevice" },
    password: { Icon: KeyRound, text: "security.remindPassword", label: "security.enterPassword" },
    key: { Icon: KeyRound, text: "security.remindKey", label: "security.makeKey" },
} as const;

export default function SecurityLayer() {
    const { security, verifications, keyring } = useClient();
    const view = useStore(security);
    const locks = useStore(keyring.unlocking);
    const [askedForPassword, setAskedForPassword] = useState(false);
    const dialog = useStore(securityDialog);
    const verifying = useStore(verifications) !== null;
    const isUnlocked = view.state === "ready" || view.state === "no-recovery";
    const busy = verifying || dialog !== null;
    useFirstRun(view, locks);
    useReminder(view, locks, busy);
    useLockedAccount();
    // A dialog may finish its work after another one has taken its place.
    const close = (): void => void (securityDialog.getSnapshot() === dialog && securityDialog.set(null));
    const later = (): void => {
        postponeReminder();
        close();
    };
    return (
        <Suspense fallback={null}>
            {verifying && <VerifyDialog />}
            {!verifying && dialog === "guide" && <Guide onClose={close} />}
            {!verifying && dialog === "key" && <KeyDialog onDone={close} onLater={later} />}
            {!verifying && dialog === "this-device" && <ThisDevice onDone={close} onLater={later} />}
            {!busy && isUnlocked && locks.passwordChanged && !askedForPassword && (
                <ChangedPassword onClose={() => setAskedForPassword(true)} />
            )}
            <PasswordPrompt />
            <Suspense fallback={null}>
                <RecoveryLayer busy={busy} />
            </Suspense>
        </Suspense>
    );
}

/** After the first sign-in on a device: new users see the setup guide, and others unlock the device if it is locked. */
function useFirstRun({ state, isNewIdentity, canDecryptBackup }: SecurityView, locks: LockView): void {
    const { shared } = useClient().session;
    const until = useStore(postponedUntil);
    useEffect(() => {
        if (firstRunDone.getSnapshot() || state === "unknown" || !locks.known || Date.now() < until) return;
        firstRunDone.set(true);
        if (state === "unverified") securityDialog.set("this-device");
        else if (isNewIdentity && !shared) securityDialog.set("guide");
        // The keys end with this window.
        else if (isNewIdentity && !signInUnlocks(locks)) securityDialog.set("key");
    }, [state, isNewIdentity, locks, until, shared]);
    // Another device has unlocked this one.
    useEffect(() => {
        if (state !== "unverified" && canDecryptBackup && securityDialog.getSnapshot() === "this-device")
            securityDialog.set(null);
    }, [state, canDecryptBackup]);
}

function useReminder({ state }: SecurityView, locks: LockView, open: boolean): void {
    const t = useTranslation();
    const client = useClient();
    const until = useStore(postponedUntil);
    const reminder = reminderOf(state, locks);
    useEffect(() => {
        if (open || Date.now() < until || !reminder) return;
        const { Icon, text, label } = REMINDERS[reminder];
        const act = (): void =>
            reminder === "password"
                ? void unlockWithPasswordFromNowOn(client).catch(showError)
                : securityDialog.set(reminder);
        banner.set({
            variant: "calm",
            icon: <Icon className="i" aria-hidden="true" />,
            text: t(text),
            action: (
                <>
                    <Button variant="plain" onClick={postponeReminder}>
                        {t("security.tomorrow")}
                    </Button>
                    <Button onClick={act}>{t(label)}</Button>
                </>
            ),
        });
        return () => banner.set(null);
    }, [reminder, until, open, t, client]);
}

function reminderOf(state: SecurityView["state"], locks: LockView): keyof typeof REMINDERS | null {
    if (state === "unverified") return "this-device";
    if (state === "unknown" || !locks.known || locks.passwordChanged || signInUnlocks(locks)) return null;
    if (locks.canAddPassword) return "password";
    return state === "no-recovery" ? "key" : null;
}

/** An administrator has locked the account. Stored messages can still be read. */
function useLockedAccount(): void {
    const t = useTranslation();
    const locked = useStore(useClient().locked);
    useEffect(() => {
        if (!locked) return;
        banner.set({
            variant: "offline",
            loud: true,
            icon: <Lock className="i l" aria-hidden="true" />,
            text: t("security.accountLocked"),
        });
        return () => banner.set(null);
    }, [locked, t]);
}
