/** Votes of polls: loaded when a poll is shown, then kept up to date. */
import { MatrixEventEvent, RoomEvent, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import { debounceOnce, Store } from "../../model/store.ts";
import { endEvent, pollOf, tally, voteEvent, voteAnswers, type Poll, type Tally, type Vote } from "../../model/poll.ts";
import type { SessionOutbox } from "./outbox.ts";
import { relationOf } from "../events/pendingChanges.ts";
import { logged, logFailure } from "../../model/failureLog.ts";
import { maySend } from "./sendRights.ts";

export interface PollView extends Tally {
    mayEnd: boolean;
    /** This user's vote has not been sent yet. */
    waiting: boolean;
}

const PAGE = 100;
const PAGES_MAX = 30;
const RESPONSE = /^(m|org\.matrix\.msc3381)\.poll\.response$/;
const END = /^(m|org\.matrix\.msc3381)\.poll\.end$/;

export class PollVotes extends Store<PollView> {
    readonly #votes = new Map<string, Vote>();
    #ends: { at: number; sender: string }[] = [];
    #stop: (() => void) | null = null;
    #fetched = false;
    readonly #scheduleUpdate = debounceOnce(() => this.#update(), 0);

    constructor(
        private readonly client: MatrixClient,
        private readonly outbox: SessionOutbox,
        private readonly roomId: string,
        private readonly pollId: string,
        private readonly author: string,
        readonly poll: Poll,
    ) {
        super({ ...tally(poll, [], null, ""), mayEnd: false, waiting: false });
    }

    get mayVote(): boolean {
        return maySend(this.client.getRoom(this.roomId), voteEvent(this.poll, this.pollId, []).type);
    }

    vote(answers: readonly string[]): void {
        const { type, content } = voteEvent(this.poll, this.pollId, answers);
        void this.outbox.submit(this.roomId, type, content);
    }

    end(words: string): void {
        const { type, content } = endEvent(this.poll, this.pollId, words);
        void this.outbox.submit(this.roomId, type, content);
    }

    protected override onFirstSubscribe(): void {
        const came = (event: MatrixEvent): void =>
            void (event.getRoomId() === this.roomId && this.#addEvent(event) && this.#scheduleUpdate());
        const redacted = (event: MatrixEvent, room: Room): void => {
            if (
                room.roomId === this.roomId &&
                this.#votes.delete(String(event.event.redacts ?? event.getContent().redacts))
            )
                this.#scheduleUpdate();
        };
        this.client.on(RoomEvent.Timeline, came);
        this.client.on(RoomEvent.Redaction, redacted);
        this.client.on(MatrixEventEvent.Decrypted, came);
        const unwatch = this.outbox.subscribe(() => this.#scheduleUpdate());
        this.#stop = () => {
            unwatch();
            this.client.off(RoomEvent.Timeline, came);
            this.client.off(RoomEvent.Redaction, redacted);
            this.client.off(MatrixEventEvent.Decrypted, came);
        };
        this.#scheduleUpdate();
        if (!this.#fetched) void this.#fetch();
    }

    protected override onLastUnsubscribe(): void {
        this.#stop?.();
        this.#stop = null;
        // Votes that arrive while no view is subscribed are missed, so they are loaded again next time.
        this.#fetched = false;
    }

    /** Loads all votes, without a subscription. Fails if the server does not answer. */
    async count(): Promise<Tally> {
        await this.#loadVotes();
        return this.getSnapshot();
    }

    async #fetch(): Promise<void> {
        this.#fetched = true;
        try {
            await this.#loadVotes();
        } catch (error) {
            logFailure("polls", error);
            this.#fetched = false;
        }
    }

    async #loadVotes(): Promise<void> {
        let from: string | undefined;
        for (let page = 0; page < PAGES_MAX; page++) {
            const answer = await this.client.fetchRelations(this.roomId, this.pollId, "m.reference", null, {
                limit: PAGE,
                ...(from ? { from } : {}),
            });
            const events = answer.chunk.map((raw) => this.client.getEventMapper()({ ...raw, room_id: this.roomId }));
            await Promise.all(events.map((event) => this.client.decryptEventIfNeeded(event).catch(logged("polls"))));
            for (const event of events) this.#addEvent(event);
            this.#update();
            from = answer.next_batch ?? undefined;
            if (!from) return;
        }
    }

    #addEvent(event: MatrixEvent): boolean {
        const [id, sender, at] = [event.getId(), event.getSender(), event.getTs()];
        if (!id || !sender || event.isRedacted() || relationTo(event) !== this.pollId) return false;
        if (RESPONSE.test(event.getType())) {
            const answers = voteAnswers(event.getContent());
            if (answers) this.#votes.set(id, { sender, at, answers });
            return answers !== null;
        }
        if (!END.test(event.getType()) || !this.#mayEnd(sender)) return false;
        this.#ends.push({ at, sender });
        return true;
    }

    /** Only the author, and users who may delete the messages of others, may end a poll. */
    #mayEnd(userId: string): boolean {
        if (userId === this.author) return true;
        const room = this.client.getRoom(this.roomId);
        if (!room) return false;

        // In a large room, the member may not be loaded.
        const levels = room.currentState.getStateEvents("m.room.power_levels", "")?.getContent();
        const level: number = room.getMember(userId)?.powerLevel ?? levels?.users?.[userId] ?? 0;
        return room.currentState.hasSufficientPowerLevelFor("redact", level);
    }

    #update(): void {
        const me = this.client.getSafeUserId();
        const votes = [...this.#votes.values()];
        const ends = this.#ends.map((one) => one.at);
        let waiting = false;
        for (const one of this.outbox.getSnapshot()) {
            if (one.roomId !== this.roomId || one.state === "refused" || relationOf(one).event_id !== this.pollId)
                continue;
            const answers = RESPONSE.test(one.type) ? voteAnswers(one.content) : null;
            if (answers) votes.push({ sender: me, at: Number.MAX_SAFE_INTEGER, answers });
            if (END.test(one.type)) ends.push(Number.MAX_SAFE_INTEGER);
            waiting ||= answers !== null && one.state === "waiting";
        }
        const endedAt = ends.length > 0 ? Math.min(...ends) : null;
        this.set({ ...tally(this.poll, votes, endedAt, me), mayEnd: endedAt === null && this.#mayEnd(me), waiting });
    }
}

function relationTo(event: MatrixEvent): string | null {
    const relation = event.getRelation() as { rel_type?: unknown; event_id?: unknown } | null;
    return relation?.rel_type === "m.reference" && typeof relation.event_id === "string" ? relation.event_id : null;
}

export class Polls {
    readonly #polls = new Map<string, PollVotes>();

    constructor(
        private readonly client: MatrixClient,
        private readonly outbox: SessionOutbox,
    ) {}

    /** Returns null if the content is not a poll. */
    votes(roomId: string, pollId: string, author: string, content: Record<string, unknown>): PollVotes | null {
        const key = `${roomId} ${pollId}`;
        let found = this.#polls.get(key);
        const poll = pollOf(content);
        // An edit that changes the question or the answers resets the votes.
        if (!found || JSON.stringify(poll) !== JSON.stringify(found.poll)) {
            if (!poll) return null;
            found = new PollVotes(this.client, this.outbox, roomId, pollId, author, poll);
            this.#polls.set(key, found);
            if (this.#polls.size > 100) this.#polls.delete(this.#polls.keys().next().value!);
        }
        return found;
    }
}

const instances = new WeakMap<object, Polls>();

/** Polls are loaded on demand, so the client does not create this. */
export function pollsOf(client: { sdk: MatrixClient; outbox: SessionOutbox }): Polls {
    const polls = instances.get(client) ?? new Polls(client.sdk, client.outbox);

    instances.set(client, polls);

    return polls;
}
