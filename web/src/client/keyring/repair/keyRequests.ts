/** Answers the requests of other members for message keys, and knows who cannot read which message. */
import {
    MatrixEventEvent,
    type IMegolmSessionData,
    type MatrixClient,
    type MatrixEvent,
    type Room,
} from "matrix-js-sdk";
import { decide, GAPS_MAX, isGap, needsNotice, WRITTEN_AFTER, type Case, type Gap } from "../../../model/keyRepair.ts";
import { advanceSessionKey, messageIndex } from "../../../model/megolm.ts";
import { cleanName, localpart } from "../../../model/names.ts";
import { serverOf } from "../../../model/sites.ts";
import { Store, WritableStore } from "../../../model/store.ts";
import { isTelephone } from "../../../model/telephones.ts";
import { DAY_MS } from "../../../model/time.ts";
import type { Identities } from "../../sdk/identities.ts";
import { serverNow } from "../../serverTime.ts";
import { backupSearched, privateMasterKey, sendToDevices, signedDevices } from "../../sdk/crypto.ts";
import { Job } from "../job.ts";
import { type Announcements, hasClass } from "./announcements.ts";
import { entryOf, type ConsentStore } from "./consents.ts";
import * as protocol from "./protocol.ts";
import type { KeyAnswer, KeyRequest } from "./protocol.ts";
import { exportRoomKeys } from "../../sdk/olmMachine.ts";

const REQUESTERS_MAX = 500;
const LIFETIME_MS = 30 * DAY_MS;
/** Keys in one answer, which must not exceed 64 kB. */
const ANSWER_KEYS_MAX = 50;
/** Between two rounds of answers, so that a flood of requests cannot keep this device busy. */
const PAUSE_MS = 300;

/** Somebody asks for keys, and this user has to say whether that is really them. */
export interface ConsentQuestion {
    userId: string;
    name: string;
    masterKey: string;
    /** The person has reset their identity, is on another server, or the messages do not prove their age. Newcomers are confirmed together. */
    reason: "reset" | "remote" | "unproven" | "newcomer";
    roomIds: readonly string[];
    rooms: readonly string[];
}

interface Received {
    userId: string;
    request: KeyRequest;
    answered: boolean;
}

/** The snapshot counts changes. */
export class KeyRequests extends Store<number> {
    readonly questions = new WritableStore<readonly ConsentQuestion[]>([]);
    readonly answer: Job;
    /** The latest request of each user, and that of their locked devices. */
    readonly #received = new Map<string, Received>();
    /** Messages that were asked for, and that this device cannot decrypt either. */
    readonly #undecrypted = new WeakMap<MatrixEvent, Set<Received>>();

    constructor(
        private readonly client: MatrixClient,
        private readonly identities: Identities,
        private readonly consents: ConsentStore,
        private readonly announcements: Announcements,
        /** Resolves when the account's own sources of keys were tried. */
        private readonly ready: () => Promise<void>,
        stopped: AbortSignal,
    ) {
        super(0);
        this.answer = new Job("answer requests for keys", stopped, () => this.#answerAll());
        client.on(MatrixEventEvent.Decrypted, (event) => {
            if (event.isDecryptionFailure()) return;
            for (const received of this.#undecrypted.get(event) ?? []) this.#answerAgain(received);
            this.#undecrypted.delete(event);
        });
    }

    receive(userId: string, { sent_at: sentAt, gaps, key, signature }: Partial<KeyRequest>): void {
        if (isTelephone(userId)) return;
        if (typeof sentAt !== "number" || !Array.isArray(gaps) || Math.abs(serverNow() - sentAt) > LIFETIME_MS) return;
        const request = { sent_at: sentAt, gaps: gaps.slice(0, GAPS_MAX).filter(isGap), key, signature };
        const [own, locked] = [userId, `${userId} locked`];
        const entry = key === undefined && gaps.length > 0 ? locked : own;
        if ((this.#received.get(entry)?.request.sent_at ?? -Infinity) >= sentAt) return;
        if ((this.#received.get(locked)?.request.sent_at ?? Infinity) < sentAt) this.#received.delete(locked);
        if (entry === locked && (this.#received.get(own)?.request.sent_at ?? 0) > sentAt) return;
        this.#received.delete(entry);
        this.#received.set(entry, { userId, request, answered: entry === locked });
        const [oldest] = this.#received.keys();
        if (this.#received.size > REQUESTERS_MAX && oldest) this.#received.delete(oldest);
        if (request.gaps.length === 0) this.#setQuestion(userId, null);
        this.set(this.getSnapshot() + 1);
        this.answer.schedule(PAUSE_MS);
    }

    /** The requests that are not settled. */
    open(): [userId: string, KeyRequest][] {
        const open = [...this.#received.values()].filter(({ request }) => request.gaps.length > 0);
        return open.map(({ userId, request }) => [userId, request]);
    }

    /** Who has said that they cannot decrypt a message. `locked`: on a locked device, so another one may have read it. */
    unableToRead(event: MatrixEvent): { userId: string; locked: boolean }[] {
        if (this.#received.size === 0) return [];
        const { session_id: session, ciphertext } = event.getWireContent();
        const index = messageIndex(ciphertext) ?? -1;
        const covers = (gap: Gap): boolean =>
            gap.session === session && gap.room === event.getRoomId() && gap.first <= index && index <= gap.last;
        const found = [...this.#received.values()].filter(({ request }) => request.gaps.some(covers));
        return found.map(({ userId, request }) => ({ userId, locked: request.key === undefined }));
    }

    /** The user says whether the person may have their earlier messages. That holds until their identity changes. */
    async consent({ userId, masterKey }: ConsentQuestion, agrees: boolean): Promise<void> {
        await this.consents.put("identities", { [entryOf(userId, masterKey)]: agrees });
        this.#setQuestion(userId, null);
        this.reconsider(userId);
    }

    /** Shares the history of these people's rooms with all who are members now, also those who have not signed in yet. */
    async welcome(questions: readonly ConsentQuestion[]): Promise<void> {
        await this.consents.put(
            "rooms",
            Object.fromEntries(questions.flatMap(({ roomIds }) => roomIds.map((id) => [id, serverNow()]))),
        );
        await this.consents.put(
            "identities",
            Object.fromEntries(questions.map(({ userId, masterKey }) => [entryOf(userId, masterKey), true])),
        );
        for (const { userId } of questions) this.#setQuestion(userId, null);
        this.reconsider();
    }

    /** Something has changed on which the answers depend. */
    reconsider(userId?: string): void {
        for (const [entry, received] of this.#received)
            if (entry === (userId ?? received.userId)) this.#answerAgain(received);
    }

    #answerAgain(received: Received): void {
        received.answered = false;
        this.answer.schedule(PAUSE_MS);
    }

    #setQuestion(userId: string, question: ConsentQuestion | null): void {
        const before = this.questions.getSnapshot();
        if (!before.some((one) => one.userId === userId))
            return void (question && this.questions.set([...before, question]));
        this.questions.set(before.flatMap((one) => (one.userId === userId ? (question ?? []) : one)));
    }

    async #answerAll(): Promise<void> {
        const isDue = ({ request, answered }: Received): boolean => !answered && request.gaps.length > 0;
        if (![...this.#received.values()].some(isDue) || !(await privateMasterKey(this.client))) return;
        await this.ready();
        let failure: unknown;
        for (const received of [...this.#received.values()].filter(isDue)) {
            received.answered = true;
            // One bad request must not keep the others waiting.
            await this.#answer(received).catch((error: unknown) => {
                received.answered = false;
                failure = error;
            });
        }
        if (failure) throw failure;
    }

    async #answer(received: Received): Promise<void> {
        const { userId, request } = received;
        const messages = await this.#loadMessages(request.gaps);
        if (messages.length === 0) return;
        await this.identities.fetch([userId]);
        const identity = await this.identities.find(userId);
        if (!identity || !(await protocol.isSignedBy(userId, identity.masterKey, request))) return;
        const [consents, hasFirstIdentity] = await Promise.all([
            this.consents.read(),
            this.identities.isFirst(userId, identity),
        ]);
        const consent = identity.verified || consents.identities[entryOf(userId, identity.masterKey)];
        const refusals: KeyAnswer["refusals"] = Object.fromEntries(
            request.gaps.map((gap) => [gap.event, "unknown-key"]),
        );
        const [passed, rooms] = [[] as MatrixEvent[], { ask: new Set<string>(), welcome: new Set<string>() }];
        for (const [roomId, inRoom] of byRoom(messages)) {
            const ids = inRoom.flatMap((event) => [event.getId()!, predecessorOf(event)]);
            const { events } = await protocol.fetchEntitlements(this.client, roomId, userId, ids);
            const room = this.client.getRoom(roomId);
            const isWelcomed = await wasMemberAt(room, userId, consents.rooms?.[roomId]);
            let announced: Promise<boolean> | undefined;
            for (const event of inRoom) {
                if (event.isDecryptionFailure()) {
                    this.#undecrypted.set(event, (this.#undecrypted.get(event) ?? new Set()).add(received));
                    continue;
                }
                const facts: Case = {
                    isWelcomed,
                    hasClass: hasClass(room),
                    message: events[event.getId()!],
                    predecessor: events[predecessorOf(event)],
                    isInviter: entryOf(roomId, userId) in consents.invites,
                    isAuthor: event.getSender() === this.client.getUserId(),
                    hasFirstIdentity,
                    consent,
                };
                let verdict = decide(facts);
                if (verdict === "pass" && needsNotice(facts, room?.getJoinedMemberCount() ?? 0)) {
                    announced ??= this.announcements.add(roomId, userId, identity.masterKey);
                    if (!(await announced) && !consent) verdict = "ask";
                }
                if (verdict === "pass") passed.push(event);
                else if (verdict !== "decline") rooms[verdict].add(roomId);
                refusals[event.getId()!] = verdict === "decline" ? "declined" : "needs-consent";
            }
        }
        // The request may have been settled in the meantime.
        if (!this.#received.get(userId)?.request.gaps.length) return;
        for (const event of passed) delete refusals[event.getId()!];
        this.#setQuestion(userId, this.#question(userId, identity.masterKey, hasFirstIdentity, rooms));
        await this.#send(received, await this.#exportKeys(passed), refusals);
    }

    async #loadMessages(gaps: readonly Gap[]): Promise<MatrixEvent[]> {
        const messages: MatrixEvent[] = [];
        for (const gap of gaps) {
            const message = await protocol.loadMessage(this.client, gap);
            if (message) messages.push(message);
        }
        if (!messages.some((event) => event.isDecryptionFailure())) return messages;
        await backupSearched(this.client);
        await Promise.all(messages.map((event) => event.getDecryptionPromise()));
        return messages;
    }

    #question(
        userId: string,
        masterKey: string,
        isFirst: boolean,
        { ask, welcome }: Record<"ask" | "welcome", Set<string>>,
    ): ConsentQuestion | null {
        const roomIds = [...(welcome.size > 0 ? welcome : ask)];
        const rooms = roomIds.flatMap((id) => this.client.getRoom(id) ?? []);
        if (roomIds.length === 0) return null;
        const name = cleanName(rooms[0]?.getMember(userId)?.name, localpart(userId));
        const doubt = isFirst ? "unproven" : serverOf(userId) === this.client.getDomain() ? "reset" : "remote";
        return {
            userId,
            name,
            masterKey,
            reason: welcome.size > 0 ? "newcomer" : doubt,
            roomIds,
            rooms: rooms.map((room) => cleanName(room.name, room.roomId)),
        };
    }

    /** The key of each message, advanced so that it opens no earlier one. */
    async #exportKeys(messages: readonly MatrixEvent[]): Promise<IMegolmSessionData[]> {
        if (messages.length === 0) return [];
        const sessions = new Set(messages.map((event) => event.getWireContent().session_id));
        const exported = await exportRoomKeys(this.client, sessions);
        const all = JSON.parse(exported) as IMegolmSessionData[];
        const keys: IMegolmSessionData[] = [];
        for (const event of messages) {
            const { session_id: session, ciphertext } = event.getWireContent();
            const key = all.find((one) => one.session_id === session && one.room_id === event.getRoomId());
            const advanced = key && (await advanceSessionKey(key.session_key, messageIndex(ciphertext) ?? -1));
            if (key && advanced) keys.push({ ...key, session_key: advanced });
        }
        return keys;
    }

    async #send(
        { userId, request }: Received,
        keys: IMegolmSessionData[],
        refusals: KeyAnswer["refusals"],
    ): Promise<void> {
        const devices = await signedDevices(this.client, userId);
        for (let from = 0; from === 0 || from < keys.length; from += ANSWER_KEYS_MAX) {
            const part = keys.slice(from, from + ANSWER_KEYS_MAX);
            const sealed = part.length > 0 ? await protocol.sealKeys(part, request.key!) : undefined;
            const answer: KeyAnswer = { keys: sealed, refusals: from === 0 ? refusals : {} };
            await sendToDevices(this.client, protocol.ANSWER, [[userId, devices, answer]]);
        }
    }
}

async function wasMemberAt(room: Room | null, userId: string, time: number | undefined): Promise<boolean> {
    if (!time || !room) return false;
    await room.loadMembersIfNeeded();
    return (room.getMember(userId)?.events.member?.getTs() ?? Infinity) <= time;
}

/** Read from the encrypted content as it was sent: an edit of the message proves nothing. */
function predecessorOf(event: MatrixEvent): string {
    return String(event.getOriginalContent<Record<string, unknown>>()[WRITTEN_AFTER] ?? "").slice(0, 255);
}

function byRoom(messages: readonly MatrixEvent[]): [roomId: string, MatrixEvent[]][] {
    const rooms = new Set(messages.map((event) => event.getRoomId()!));
    return [...rooms].map((roomId) => [roomId, messages.filter((event) => event.getRoomId() === roomId)]);
}
