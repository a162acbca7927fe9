/** Locks the screen of a shared computer that nobody uses. The client keeps running, so that alerts and calls still ring. */
import { Suspense, useEffect, type ReactNode } from "react";
import { storeSignOutTicket } from "../../client/session/sharedComputer.ts";
import { fetchSignInOptions } from "../../client/session/signInOptions.ts";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { lazy } from "../lazy.tsx";
import { organisation } from "../shell/organisationStore.ts";
import { LockScreen } from "./LockScreen.tsx";
import { activeAt, inCall, lockScreen, recordActivity, screenLocked, unlockScreen } from "../state/screenLockStore.ts";

const LockedAlerts = lazy(() => language.loadNamespace("alerts").then(() => import("../alerts/LockedAlerts.tsx")));
const CallLayer = lazy(() => language.loadNamespace("calls").then(() => import("../meetings/CallLayer.tsx")));

const CHECK_MS = 1_000;
const ACTIONS = ["pointerdown", "pointermove", "keydown", "wheel"];

export default function SharedComputer({ children }: { children: ReactNode }) {
    const client = useClient();
    const locked = useStore(screenLocked);
    const opened = useStore(client.storesReady);
    useIdleLock();
    useEffect(() => {
        void organisation.load();
        void fetchSignInOptions(client.sdk.getAccessToken()).then(
            (options) => options?.sign_out_ticket && storeSignOutTicket(options.sign_out_ticket),
        );
    }, [client]);
    if (locked === null) return null;
    if (!locked) return children;

    const calls = (
        <ErrorBoundary of="layer">
            <Suspense fallback={null}>{opened && <CallLayer isLocked />}</Suspense>
        </ErrorBoundary>
    );

    return (
        <>
            <LockScreen calls={calls} />
            <ErrorBoundary of="layer">
                <Suspense fallback={null}>{opened && <LockedAlerts />}</Suspense>
            </ErrorBoundary>
        </>
    );
}

function useIdleLock(): void {
    const { lockMinutes } = useStore(organisation);
    useEffect(() => {
        // Timers stop while a computer sleeps, so an action first checks how long the pause was.
        const check = (isAction: boolean): void => {
            const idleMs = Math.abs(Date.now() - (activeAt() ?? Date.now()));
            if (screenLocked.getSnapshot() === true) return;
            if (idleMs >= lockMinutes * 60_000) lockScreen();
            else if (screenLocked.getSnapshot() === null) unlockScreen();
            else if (idleMs > CHECK_MS && (isAction || inCall.getSnapshot())) recordActivity();
        };
        const onAction = (): void => check(true);
        const timer = setInterval(() => check(false), CHECK_MS);
        check(false);
        for (const type of ACTIONS) addEventListener(type, onAction, { capture: true, passive: true });
        return () => {
            clearInterval(timer);
            for (const type of ACTIONS) removeEventListener(type, onAction, { capture: true });
        };
    }, [lockMinutes]);
}
