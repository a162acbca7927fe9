/** The connection of this page, as hooks for views. */
import type { Continuity, SessionContinuity } from "../../continuity/continuity.ts";
import type { Notice } from "../../continuity/notice.ts";
import type { OutboxView } from "../../continuity/outbox/outbox.ts";
import { useStore } from "../../design/useStore.ts";
import { type ConnectionStatus, UNKNOWN_STATUS } from "../../model/connectionStatus.ts";
import { WritableStore } from "../../model/store.ts";

/** Set by `src/connect.ts` before the first view is rendered. */
export const currentContinuity = new WritableStore<Continuity | null>(null);

const NO_STATUS = new WritableStore<ConnectionStatus>(UNKNOWN_STATUS);
const NO_SESSION = new WritableStore<SessionContinuity | null>(null);
const NO_NOTICE = new WritableStore<Notice | null>(null);
const NO_OUTBOX = new WritableStore<OutboxView>({ items: [], unsent: 0, delivered: 0 });
const NO_SPACE = new WritableStore({ tight: false });

export function useContinuity(): Continuity | null {
    return useStore(currentContinuity);
}

export function useConnectionStatus(): ConnectionStatus {
    return useStore(useContinuity()?.status ?? NO_STATUS);
}

function useSessionContinuity(): SessionContinuity | null {
    return useStore(useContinuity()?.session ?? NO_SESSION);
}

/** The notice at the top of the page, and a function that keeps it there while somebody reads it. */
export function useNotice(): { notice: Notice | null; hold: (held: boolean) => void } {
    const session = useSessionContinuity();
    return { notice: useStore(session?.notice ?? NO_NOTICE), hold: (held) => session?.notice.hold(held) };
}

export function useOutbox(): OutboxView {
    return useStore(useSessionContinuity()?.outbox ?? NO_OUTBOX);
}

export function useDeviceNearlyFull(): boolean {
    return useStore<{ tight: boolean }>(useContinuity()?.deviceSpace ?? NO_SPACE).tight;
}
