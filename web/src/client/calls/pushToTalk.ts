/** Push-to-talk: in rooms with this setting, one person speaks at a time, while they hold a button. */
import { EventTimeline, RoomStateEvent, type MatrixClient, type Room } from "matrix-js-sdk";
import { Store } from "../../model/store.ts";
import { TalkQueue } from "../../model/talkQueue.ts";
import { apiPath, request } from "../request.ts";
import type { LocalMedia } from "./localMedia.ts";

/** The type of the room's state event, and the topic of the messages with tickets. */
export const PUSH_TO_TALK = "io.alphorn.push_to_talk";
const REPEAT_MS = 1_000;

export interface PushToTalkState {
    enabled: boolean;
    /** The user may change the setting. */
    configurable: boolean;
    turn: "idle" | "waiting" | "speaking";
    /** The participant whose turn it is. */
    speaker: string | null;
}

export class PushToTalk extends Store<PushToTalkState> {
    readonly #queue = new TalkQueue();
    readonly #timer = setInterval(() => (this.#ticket === null ? this.#refresh() : this.#announce()), REPEAT_MS);
    readonly #identity: string;
    #ticket: number | null = null;
    #isHeldBack = false;

    constructor(
        private readonly sdk: MatrixClient,
        private readonly room: Room,
        private readonly media: LocalMedia,
        private readonly send: (message: string) => void,
    ) {
        super({ enabled: false, configurable: false, turn: "idle", speaker: null });
        this.#identity = `${sdk.getSafeUserId()}:${sdk.getDeviceId()}`;
        room.on(RoomStateEvent.Update, this.#readSetting);
        this.#readSetting();
    }

    /** Changes the setting for everybody in the room. */
    async setEnabled(enabled: boolean): Promise<void> {
        await request(this.sdk, "PUT", apiPath`/rooms/${this.room.roomId}/state/${PUSH_TO_TALK}/`, { enabled });
    }

    setPressed(pressed: boolean): void {
        if (pressed === (this.#ticket !== null)) return;
        this.#ticket = pressed ? this.#queue.nextNumber() : null;
        this.#announce();
    }

    /** Handles the message of another device: its ticket, or an empty text. */
    receive(identity: string, message: string): void {
        // Only the user's own button opens the microphone, whatever a server says.
        if (identity === this.#identity) return;
        this.#queue.note(identity, /^\d{1,15}$/.test(message) ? Number(message) : null, performance.now());
        this.#refresh();
    }

    /** The server passes on one voice at a time. If it holds back this one, the turn has not come yet. */
    setHeldBack(isHeldBack: boolean): void {
        if (isHeldBack === this.#isHeldBack) return;
        this.#isHeldBack = isHeldBack;
        this.#refresh();
    }

    stop(): void {
        clearInterval(this.#timer);
        this.room.off(RoomStateEvent.Update, this.#readSetting);
    }

    readonly #readSetting = (): void => {
        const state = this.room.getLiveTimeline().getState(EventTimeline.FORWARDS);
        const enabled = state?.getStateEvents(PUSH_TO_TALK, "")?.getContent().enabled === true;
        const configurable = state?.maySendStateEvent(PUSH_TO_TALK, this.room.myUserId) ?? false;
        if (enabled !== this.getSnapshot().enabled) {
            // No change of the setting opens anybody's microphone.
            this.setPressed(false);
            void this.media.setMicrophone(false);
        }
        this.set({ ...this.getSnapshot(), enabled, configurable });
    };

    #announce(): void {
        this.#queue.note(this.#identity, this.#ticket, performance.now());
        this.send(String(this.#ticket ?? ""));
        this.#refresh();
    }

    #refresh(): void {
        const before = this.getSnapshot();
        const queue = this.#queue.advance(performance.now());
        const [speaker = null] = queue;
        const isFirst = speaker === this.#identity;
        const turn = isFirst && !this.#isHeldBack ? "speaking" : queue.includes(this.#identity) ? "waiting" : "idle";
        if (turn !== before.turn || speaker !== before.speaker) this.set({ ...before, turn, speaker });
        if (isFirst !== (before.speaker === this.#identity)) void this.media.setMicrophone(isFirst);
    }
}
