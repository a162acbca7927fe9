/**
 * Before each message, the crypto machine reads the devices of all members to decide whether the room's key may still be
 * used. In a large room that takes seconds. This remembers its decision for as long as nothing changes that it rests on:
 * the members, their devices, the room's history visibility, and the age and use of the key.
 *
 * The machine crashes if it is asked to encrypt with an expired key, and does not tell when it made one. So this stores
 * for each room a time before which the key cannot have been made, and has the key replaced before it could expire.
 */
import { logged } from "../../model/failureLog.ts";
import type { StoredValue } from "../storedValue.ts";

/** The machine's defaults and bounds. */
const DEFAULT_LIFETIME_MS = 7 * 86_400_000;
const LIFETIME_MIN_MS = 3_600_000;
const DEFAULT_MESSAGES = 100;
const MESSAGES_MAX = 10_000;

/** The machine decides again after this time. A key is replaced this long before it could expire. */
const DECISION_LASTS_MS = 10 * 60_000;

/** The content of `m.room.encryption`. */
export interface Rotation {
    rotation_period_ms?: unknown;
    rotation_period_msgs?: unknown;
}

/** For whom a key is meant. */
export interface Audience {
    userIds: readonly string[];
    historyVisibility: string;
}

interface Decision {
    audience: string;
    at: number;
    /** The count of device changes when the machine began to decide. */
    changes: number;
}

export class KeyReuse {
    readonly #decisions = new Map<string, Decision>();
    /** How many messages the key of each room has encrypted. Unknown until this page has sent one. */
    readonly #uses = new Map<string, number>();
    /** The count of device changes at the last one of each user. */
    readonly #changedAt = new Map<string, number>();
    #changes = 0;
    #madeAfter: Promise<Record<string, number>> | undefined;

    constructor(
        private readonly stored: StoredValue<Record<string, number>>,
        private readonly deviceCreatedAt: () => number,
    ) {}

    /** True if the key has to be replaced before the next message. */
    async isWornOut(roomId: string, rotation: Rotation): Promise<boolean> {
        const lifetimeMs = Math.max(numberOr(rotation.rotation_period_ms, DEFAULT_LIFETIME_MS), LIFETIME_MIN_MS);
        const messagesMax = Math.min(numberOr(rotation.rotation_period_msgs, DEFAULT_MESSAGES), MESSAGES_MAX);
        const ageMs = Date.now() - ((await this.#times())[roomId] ?? this.deviceCreatedAt());

        const isTooOld = ageMs < 0 || ageMs > lifetimeMs - DECISION_LASTS_MS;
        return isTooOld || (this.#uses.get(roomId) ?? 0) >= Math.max(1, Math.floor(messagesMax));
    }

    /** Calls `share`, unless an earlier call still holds. Returns false if the key was discarded in the meantime. */
    async shareIfChanged(roomId: string, audience: Audience, share: () => Promise<void>): Promise<boolean> {
        const decision = { audience: JSON.stringify(audience), at: Date.now(), changes: this.#changes };
        const earlier = this.#decisions.get(roomId);
        if (earlier && this.#holds(earlier, decision, audience)) return true;

        // The key can be discarded while it is shared, which removes the entry.
        const pending = { ...decision, audience: "" };
        this.#decisions.set(roomId, pending);
        await share();

        const isIntact = this.#decisions.get(roomId) === pending;
        if (isIntact) this.#decisions.set(roomId, { ...decision, at: Date.now() });
        return isIntact;
    }

    /** The devices of these users, or the sessions with them, may be different now. */
    noteChange(userIds: readonly string[]): void {
        this.#changes++;
        for (const id of userIds) this.#changedAt.set(id, this.#changes);
    }

    forget(roomId: string): void {
        this.#decisions.delete(roomId);
    }

    noteMessage(roomId: string, ciphertext: string): void {
        this.#uses.set(roomId, messageIndexOf(ciphertext) + 1);
    }

    /** Calls `discard`, after which the machine makes a new key. */
    async replace(roomId: string, discard: () => Promise<void>): Promise<void> {
        const discardedAt = Date.now();
        this.forget(roomId);
        await discard();
        this.forget(roomId);
        this.#uses.delete(roomId);

        const times = await this.#times();
        times[roomId] = discardedAt;
        this.stored.write(times).catch(logged("keyReuse"));
    }

    #holds(earlier: Decision, now: Decision, { userIds }: Audience): boolean {
        const isRecent = now.at >= earlier.at && now.at - earlier.at < DECISION_LASTS_MS;
        const hasChanged = (id: string): boolean => (this.#changedAt.get(id) ?? 0) > earlier.changes;

        return isRecent && earlier.audience === now.audience && !userIds.some(hasChanged);
    }

    #times(): Promise<Record<string, number>> {
        this.#madeAfter ??= this.stored.read().then((times) => times ?? {});
        return this.#madeAfter;
    }
}

const numberOr = (value: unknown, otherwise: number): number => (typeof value === "number" ? value : otherwise);

/** A Megolm message starts with its version and a tag, followed by the index as a variable-length integer. */
function messageIndexOf(ciphertext: string): number {
    const HEADER_CHARACTERS = 12;
    const INDEX_START = 2;
    const CONTINUES = 0x80;

    let index = 0;
    for (const [place, character] of [...atob(ciphertext.slice(0, HEADER_CHARACTERS)).slice(INDEX_START)].entries()) {
        const byte = character.charCodeAt(0);
        index += (byte % CONTINUES) * CONTINUES ** place;
        if (byte < CONTINUES) break;
    }
    return index;
}
