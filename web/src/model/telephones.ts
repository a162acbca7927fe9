/** Telephones in meetings. Each is a guest whose device is part of the server. Pure. */
import { Store } from "./store.ts";

/** The state event with which hosts allow telephones. */
export const TELEPHONES = "io.alphorn.call.telephones";

/** Marks the creation of a room that only exists for a call to one phone. */
export const PHONE_CALL = "io.alphorn.phone_call";

/** Also those of other servers. An account that only pretends to be one gets fewer keys, never more. */
export const isTelephone = (userId: string): boolean => userId.startsWith("@_guest_phone_");

/** `possible`: hosts allow telephones, but none can hear. */
export type WarningState = "none" | "possible" | "due" | "given";

export const isShown = (state: WarningState): boolean => state === "due" || state === "given";

/** The statement that a call is not end-to-end encrypted. No phone gets a key until a view has `given` it. */
export class TelephoneWarning extends Store<WarningState> {
    constructor() {
        super("none");
    }

    update({ areAllowed, canHear }: { areAllowed: boolean; canHear: boolean }): void {
        if (!canHear) this.set(areAllowed ? "possible" : "none");
        else if (this.getSnapshot() !== "given") this.set("due");
    }

    confirmGiven(): void {
        if (this.getSnapshot() === "due") this.set("given");
    }
}
