/**
 * Exchanges the keys of a call between devices, in the format of Element Call. The SDK's exchange silently skips a device
 * that it does not know yet, which then never hears this one. This one repeats until every device has the key.
 *
 * What a phone can decrypt, the server can. So it gets a key only while hosts allow telephones and the user has been
 * warned, and only one that was made after that. The warning stays until this device has stopped using that key.
 */
import {
    ClientEvent,
    decodeBase64,
    encodeBase64,
    type MatrixClient,
    type ReceivedToDeviceMessage,
    type Room,
} from "matrix-js-sdk";
import type { MatrixRTCSession } from "matrix-js-sdk/lib/matrixrtc/MatrixRTCSession";
import { rotationDueIn } from "../../model/keyRotation.ts";
import { isTelephone } from "../../model/telephones.ts";
import { sleep } from "../sdk/crypto.ts";
import { callMembers } from "./callEvents.ts";
import { allowsTelephones } from "./callOrder.ts";
import { CallTrust, type Device } from "./callTrust.ts";
import { cryptoOf } from "../sdk/internals.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

const KEYS = "io.element.call.encryption_keys";
/** Asks a participant to send their key again. The key goes only to devices in the call, so this needs no encryption. */
const KEY_REQUEST = "io.alphorn.call.key_request";
const KEY_BYTES = 16;
const INDEXES = 256;
/** The time for a new key to arrive, before it is used. */
const USE_DELAY_MS = 1_000;
const RETRY_MS = 500;
const RETRY_MAX_MS = 30_000;
const REQUEST_INTERVAL_MS = 3_000;
const DEVICES_PER_REQUEST = 50;
/** Keys can arrive before the membership of their sender. */
const EARLY_KEYS_MAX = 500;

/** A device that joins again has another id, because it has forgotten the keys. */
interface Member extends Device {
    id: string;
}

export interface Key {
    bytes: Uint8Array<ArrayBuffer>;
    index: number;
}

interface OwnKey extends Key {
    madeAt: number;
    /** Those who may have it, and the ids of those to whom the server has accepted it. */
    holders: Map<string, Member>;
    delivered: Set<string>;
    isUsed: boolean;
}

export class KeyExchange {
    readonly trust: CallTrust;
    #own: OwnKey;
    #early: (Key & Device)[] = [];
    readonly #lastRequests = new Map<string, number>();
    #timer: ReturnType<typeof setTimeout> | undefined;
    #state: "idle" | "busy" | "outdated" | "stopped" = "idle";
    #failures = 0;
    /** A phone has the key that is in use, or one that is about to be. */
    #isExposed = false;
    #hasSent: () => void = () => undefined;
    /** Resolves after the first attempt to send the key to those in the call. */
    readonly firstSent = new Promise<void>((resolve) => {
        this.#hasSent = resolve;
    });

    constructor(
        private readonly sdk: MatrixClient,
        private readonly room: Room,
        private readonly session: MatrixRTCSession,
        /** Listeners need no key of their own. */
        private readonly sends: () => boolean,
        private readonly onKey: (key: Key, identity: string) => void,
    ) {
        this.trust = new CallTrust(sdk, room);
        this.#own = { ...newKey(0), isUsed: true };
        onKey(this.#own, this.#identity());
        sdk.on(ClientEvent.ReceivedToDeviceMessage, this.#receive);

        const warning = this.trust.telephoneWarning;
        warning.subscribe(() => warning.getSnapshot() === "given" && this.update());
        this.#updateWarning();
    }

    /** Call this when the members of the call, or its rules, have changed. */
    update(): void {
        this.#updateWarning();
        this.#applyEarlyKeys();
        if (this.#state === "busy") this.#state = "outdated";
        if (this.#state === "idle") void this.#run();
    }

    /** Asks a participant whose sound or picture cannot be decrypted. */
    request(identity: string): void {
        const member = this.session.memberships.find((one) => one.rtcBackendIdentity === identity);
        if (!member || !this.#mayRequest(`to ${identity}`)) return;
        const messages = new Map([[member.userId, new Map([[member.deviceId, { room_id: this.room.roomId }]])]]);
        // It is repeated as long as the key is missing.
        this.sdk.sendToDevice(KEY_REQUEST, messages).catch(logged("keyExchange"));
    }

    stop(): void {
        this.#state = "stopped";
        clearTimeout(this.#timer);
        this.sdk.off(ClientEvent.ReceivedToDeviceMessage, this.#receive);
    }

    #identity(): string {
        return `${this.sdk.getSafeUserId()}:${this.sdk.getDeviceId()}`;
    }

    #updateWarning(): void {
        // The session learns of members a moment after the room, which would be late for a latecomer.
        const isPresent = hasTelephone(callMembers(this.room));
        this.trust.telephoneWarning.update({
            areAllowed: allowsTelephones(this.room),
            canHear: isPresent || (this.#isExposed && this.sends()),
        });
    }

    #mayGetKey(userId: string): boolean {
        if (this.room.getMember(userId)?.membership !== "join") return false;
        if (!isTelephone(userId)) return true;

        return allowsTelephones(this.room) && this.trust.telephoneWarning.getSnapshot() === "given";
    }

    #use(key: OwnKey): void {
        this.onKey(key, this.#identity());

        if (key === this.#own) this.#isExposed = hasTelephone([...key.holders.values()]);
        this.#updateWarning();
    }

    #mayRequest(key: string): boolean {
        const now = performance.now();
        if (now - (this.#lastRequests.get(key) ?? -Infinity) < REQUEST_INTERVAL_MS) return false;
        this.#lastRequests.set(key, now);
        return true;
    }

    readonly #receive = ({ message: { type, sender, content }, encryptionInfo }: ReceivedToDeviceMessage): void => {
        if (content.room_id !== this.room.roomId) return;
        if (type === KEY_REQUEST) {
            const theirs = this.#members().filter(({ userId }) => userId === sender);
            if (theirs.length === 0 || !this.#mayRequest(`from ${sender}`)) return;
            for (const { id } of theirs) this.#own.delivered.delete(id);
        } else {
            const key = type === KEYS && encryptionInfo?.sender === sender && parseKey(content);
            if (!key || (encryptionInfo.senderDevice ?? key.deviceId) !== key.deviceId) return;
            this.#early = [...this.#early.slice(1 - EARLY_KEYS_MAX), { ...key, userId: sender }];
        }
        this.update();
    };

    #applyEarlyKeys(): void {
        this.#early = this.#early.filter((key) => {
            const member = this.session.memberships.find((one) => isSameDevice(one, key));
            if (member && member.rtcBackendIdentity !== this.#identity()) this.onKey(key, member.rtcBackendIdentity);
            return !member;
        });
    }

    #members(): Member[] {
        const me = { userId: this.sdk.getSafeUserId(), deviceId: this.sdk.getDeviceId()! };
        return this.session.memberships
            .filter((one) => !isSameDevice(one, me) && this.#mayGetKey(one.userId))
            .map((one) => ({
                userId: one.userId,
                deviceId: one.deviceId,
                id: `${one.rtcBackendIdentity} ${one.createdTs()}`,
            }));
    }

    async #run(): Promise<void> {
        clearTimeout(this.#timer);
        this.#state = "busy";
        const nextMs = await this.#distribute().catch((error: unknown) => {
            logFailure("cannot check the devices of a call", error);
            return REQUEST_INTERVAL_MS;
        });
        const state = this.#state as string;
        if (state === "stopped") return;
        this.#state = "idle";
        if (state === "outdated") this.update();
        else if (nextMs !== null) this.#timer = setTimeout(() => this.update(), nextMs);
    }

    /** Returns the time until there is more to do. */
    async #distribute(): Promise<number | null> {
        // The others only listen for keys once this device is a member.
        const isMember = this.session.memberships.some((one) => one.rtcBackendIdentity === this.#identity());
        if (!isMember) return null;
        const members = this.#members();
        const dueMs = this.#rotationDueIn(members);
        // A listener who becomes a speaker in the meantime must not send a key that is due.
        const sends = this.sends();
        if (dueMs === 0 && sends) this.#own = newKey((this.#own.index + 1) % INDEXES);
        const me = { userId: this.sdk.getSafeUserId(), deviceId: this.sdk.getDeviceId()! };
        await this.trust.check([me, ...members], [...this.#own.holders.values()]);
        if (!sends) return this.trust.getSnapshot().code ? null : RETRY_MAX_MS;
        const lacking = members.filter(({ id }) => !this.#own.delivered.has(id));
        let isAccepted = true;
        for (let at = 0; at < lacking.length; at += DEVICES_PER_REQUEST)
            await this.#send(lacking.slice(at, at + DEVICES_PER_REQUEST)).catch(() => {
                isAccepted = false;
            });
        this.#hasSent();
        // While the server takes no messages, the call goes on with the old key.
        if (isAccepted && !this.#own.isUsed) {
            const key = Object.assign(this.#own, { isUsed: true });
            void sleep(USE_DELAY_MS).then(() => this.#use(key));
        }
        const isComplete = members.every(({ id }) => this.#own.delivered.has(id));
        this.#failures = isComplete ? 0 : this.#failures + 1;
        if (isComplete) return dueMs || null;
        return Math.min(RETRY_MS * 2 ** (this.#failures - 1), RETRY_MAX_MS, dueMs || Infinity);
    }

    #rotationDueIn(members: readonly Member[]): number | null {
        const own = this.#own;
        const ids = new Set(members.map(({ id }) => id));
        const leavers = [...own.holders.values()].filter(({ id }) => !ids.has(id));
        const newcomers = members.filter(({ id }) => !own.holders.has(id));
        return rotationDueIn({
            ageMs: performance.now() - own.madeAt,
            devices: members.length + 1,
            hasNewcomer: newcomers.length > 0,
            involvesTelephone: hasTelephone([...newcomers, ...leavers]),
            hasLeaver: leavers.length > 0,
            hasExpelled: leavers.some(({ userId }) => {
                const member = this.room.getMember(userId);
                return member?.membership === "ban" || member?.isKicked() === true;
            }),
        });
    }

    async #send(lacking: Member[]): Promise<void> {
        // A host may have changed their mind while the devices were checked.
        const members = lacking.filter(({ userId }) => this.#mayGetKey(userId));
        this.#isExposed ||= hasTelephone(members);

        const own = this.#own;
        const content = {
            keys: { index: own.index, key: encodeBase64(own.bytes) },
            room_id: this.room.roomId,
            member: { claimed_device_id: this.sdk.getDeviceId(), id: this.#identity() },
            session: { call_id: "", application: "m.call", scope: "m.room" },
            sent_ts: Date.now(),
        };
        for (const member of members) own.holders.set(member.id, member);
        const encrypted = await this.#encrypt(members, content);
        const messages = new Map<string, Map<string, Record<string, unknown>>>();
        for (const { userId, deviceId, payload } of encrypted)
            messages.set(userId, (messages.get(userId) ?? new Map()).set(deviceId, payload));
        if (messages.size > 0) await this.sdk.sendToDevice("m.room.encrypted", messages);
        for (const member of members)
            if (encrypted.some((one) => isSameDevice(one, member))) own.delivered.add(member.id);
    }

    /** One device without a session fails the whole batch, so it is looked for by halving. */
    async #encrypt(devices: Device[], content: object): Promise<(Device & { payload: object })[]> {
        try {
            return (await cryptoOf(this.sdk).encryptToDeviceMessages(KEYS, devices, { ...content })).batch;
        } catch (error) {
            logFailure("keyExchange", error);
            const half = Math.floor(devices.length / 2);
            if (half === 0) return [];
            const first = await this.#encrypt(devices.slice(0, half), content);
            return [...first, ...(await this.#encrypt(devices.slice(half), content))];
        }
    }
}

const isSameDevice = (one: Device, other: Device): boolean =>
    one.userId === other.userId && one.deviceId === other.deviceId;

const hasTelephone = (devices: readonly { userId: string }[]): boolean =>
    devices.some(({ userId }) => isTelephone(userId));

function newKey(index: number): OwnKey {
    const bytes = crypto.getRandomValues(new Uint8Array(KEY_BYTES));
    return { bytes, index, madeAt: performance.now(), holders: new Map(), delivered: new Set(), isUsed: false };
}

function parseKey({ keys, member }: Record<string, unknown>): (Key & Pick<Device, "deviceId">) | null {
    const { index, key } = (keys ?? {}) as Record<string, unknown>;
    const deviceId = (member as Record<string, unknown> | null | undefined)?.claimed_device_id;
    if (typeof index !== "number" || typeof key !== "string" || typeof deviceId !== "string") return null;
    try {
        return Number.isInteger(index) && index >= 0 ? { bytes: decodeBase64(key), index, deviceId } : null;
    } catch {
        return null;
    }
}
