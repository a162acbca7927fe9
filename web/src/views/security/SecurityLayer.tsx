/** Dialogs and banners about encryption keys that open by themselves. */
import { KeyRound, Lock, ShieldQuestionMark } from "lucide-react";
import { Suspense, useEffect, useState } from "react";
import type { SecurityView } from "../../client/encryption/security.ts";
import { unlockWithPasswordFromNowOn } from "../../client/keyring/passwords.ts";
import { followsTour } from "../../client/session/tour.ts";
import { signInUnlocks, type LockView } from "../../model/keyStatus.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { banner } from "../state/bannerStore.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { PasswordPrompt } from "./PasswordPrompt.tsx";
import {
    firstRunDone,
    postponeReminder,
    postponedUntil,
    securityDialog,
    type SecurityDialog,
} from "./securityStore.ts";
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
const OwnCode = lazy(() => import("./OwnCodeDialog.tsx").then(({ OwnCodeDialog }) => ({ default: OwnCodeDialog })));
const ReplaceKeys = lazy(() =>
    import("./ReplaceKeysDialog.tsx").then(({ ReplaceKeysDialog }) => ({ default: ReplaceKeysDialog })),
);
const TakenOver = lazy(() =>
    import("./TakenOverDialog.tsx").then(({ TakenOverDialog }) => ({ default: TakenOverDialog })),
);
const RecoveryLayer = lazy(() => import("../recovery/RecoveryLayer.tsx"));

const REMINDERS = {
    "this-device": { Icon: ShieldQuestionMark, text: "security.remindDevice", label: "security.confirmDevice" },
    "enter-password": { Icon: KeyRound, text: "security.remindPassword", label: "security.enterPassword" },
    password: { Icon: KeyRound, text: "security.remindOwnPassword", label: "security.next" },
    exposed: { Icon: KeyRound, text: "security.temporaryOpensKeys", label: "security.next" },
    passphrase: { Icon: KeyRound, text: "security.remindPassphrase", label: "security.next" },
    guide: { Icon: KeyRound, text: "security.entryFinish", label: "security.next" },
    key: { Icon: KeyRound, text: "security.remindKey", label: "security.makeKey" },
} as const;

export default function SecurityLayer() {
    const { security, verifications, keyring } = useClient();
    const view = useStore(security);
    const locks = useStore(keyring.unlocking);
    const asked = useStore(securityDialog);
    const dialog = dialogFor(asked, view, locks);
    const verifying = useStore(verifications) !== null;
    const busy = verifying || dialog !== null;
    useFirstRun(view, locks);
    usePasswordQuestion(view, locks, busy);
    useReminder(view, locks, busy);
    useLockedAccount();
    // A dialog may finish its work after another one has taken its place.
    const close = (): void => void (securityDialog.getSnapshot() === asked && securityDialog.set(null));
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
            {!verifying && dialog === "password" && <ChangedPassword onClose={close} />}
            {!verifying && dialog === "code" && <OwnCode onClose={close} />}
            {!verifying && dialog === "replace" && <ReplaceKeys onClose={close} />}
            {!verifying && dialog === "taken-over" && <TakenOver onClose={close} />}
            <PasswordPrompt />
            <Suspense fallback={null}>
                <RecoveryLayer busy={busy} />
            </Suspense>
        </Suspense>
    );
}

/** Returns true if the person has to choose a password of their own, or to say that theirs is secret. */
function hasPasswordQuestion({ state, lacksIdentity }: SecurityView, locks: LockView): boolean {
    const isUnlocked = state === "ready" || state === "no-recovery";
    if (locks.temporaryPassword) return locks.newLock === "password" && (isUnlocked || lacksIdentity === true);
    return isUnlocked && locks.passwordChanged;
}

/** An account without keys has nothing to unlock, and keys under a temporary password get no code. */
function dialogFor(asked: SecurityDialog, view: SecurityView, locks: LockView): SecurityDialog {
    if (asked === "this-device" && view.lacksIdentity) return hasPasswordQuestion(view, locks) ? "password" : "key";
    return asked === "code" && locks.temporaryPassword === "opens-keys" ? "password" : asked;
}

/** Asks once. After that, a reminder stays. An account's first password is the least urgent, if it has keys already. */
function usePasswordQuestion(view: SecurityView, locks: LockView, busy: boolean): void {
    const [wasAsked, setAsked] = useState(false);
    const isPostponed = Date.now() < useStore(postponedUntil);
    const isFirstPassword = locks.temporaryPassword && !locks.passwordResetAt && !view.lacksIdentity;
    const canWait = isFirstPassword && (isPostponed || locks.temporaryPassword === "opens-keys");
    const isDue = hasPasswordQuestion(view, locks) && !canWait && !busy && !wasAsked;
    useEffect(() => {
        if (!isDue) return;
        setAsked(true);
        securityDialog.set("password");
    }, [isDue]);
}

/** After the first sign-in on a device: new users see the setup guide, and others unlock the device if it is locked. */
function useFirstRun(view: SecurityView, locks: LockView): void {
    const { state, isNewIdentity, lacksIdentity, canDecryptBackup } = view;
    const { session, sdk } = useClient();
    const { shared, isEntry } = session;
    const waits = hasPasswordQuestion(view, locks);
    const until = useStore(postponedUntil);
    useEffect(() => {
        if (firstRunDone.getSnapshot() || state === "unknown" || !locks.known || Date.now() < until) return;
        // The guide follows the question about the password. A shared computer has none.
        if (waits && !shared) return;
        firstRunDone.set(true);
        if (waits) return;
        if (lacksIdentity) securityDialog.set("key");
        else if (state === "unverified") securityDialog.set("this-device");
        else if (isNewIdentity && !shared && !isEntry)
            // A tour takes the place of the guide.
            void followsTour(sdk).then((follows) => follows || securityDialog.set("guide"));
    }, [state, isNewIdentity, lacksIdentity, locks, until, shared, isEntry, waits, sdk]);
    // Another device has unlocked this one.
    useEffect(() => {
        if (state !== "unverified" && canDecryptBackup && securityDialog.getSnapshot() === "this-device")
            securityDialog.set(null);
    }, [state, canDecryptBackup]);
}

function useReminder(view: SecurityView, locks: LockView, open: boolean): void {
    const t = useTranslation();
    const client = useClient();
    const until = useStore(postponedUntil);
    // Somebody who was let in during an outage has work to do first, and her directory may be unable to check a password.
    const due = reminderOf(view, locks);
    const lacksRecovery = view.state === "no-recovery" && (due === "key" || due === "enter-password");
    const reminder = lacksRecovery && client.session.isEntry ? "guide" : due;
    useEffect(() => {
        if (open || Date.now() < until || !reminder) return;
        const { Icon, text, label } = REMINDERS[reminder];
        const act = (): void =>
            reminder === "enter-password"
                ? void unlockWithPasswordFromNowOn(client).catch(showError)
                : securityDialog.set(
                      reminder === "passphrase" ? "key" : reminder === "exposed" ? "password" : reminder,
                  );
        banner.set({
            variant: "calm",
            icon: <Icon className="i" aria-hidden="true" />,
            text: t(text),
            action: (
                <span className="row">
                    <Button variant="plain" onClick={postponeReminder}>
                        {t("security.tomorrow")}
                    </Button>
                    <Button onClick={act}>{t(label)}</Button>
                </span>
            ),
        });
        return () => banner.set(null);
    }, [reminder, until, open, t, client]);
}

function reminderOf(view: SecurityView, locks: LockView): keyof typeof REMINDERS | null {
    const { state } = view;
    if (hasPasswordQuestion(view, locks)) return locks.temporaryPassword === "opens-keys" ? "exposed" : "password";
    if (view.lacksIdentity) return "passphrase";
    if (state === "unverified") return "this-device";
    if (state === "unknown" || !locks.known || signInUnlocks(locks)) return null;
    if (locks.canAddPassword && !locks.temporaryPassword) return "enter-password";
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
