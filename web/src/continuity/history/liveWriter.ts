/** Stores what syncs bring in the history on the device, without blocking the page. */
import { logged } from "../../model/failureLog.ts";
import { pause, type Runtime } from "../runtime.ts";
import type { History, LivePart } from "./history.ts";

/** The events of more rooms in one response are written later. */
const AT_ONCE_ROOMS_MAX = 40;
const WRITE_DELAY_MS = 12_000;
const WRITE_PAUSE_MS = 80;

export class LiveWriter {
    #response = "";
    #rooms = 0;
    #isWriting = false;

    constructor(
        private readonly runtime: Runtime,
        private readonly history: History,
    ) {}

    /** `response` identifies the sync response, whose rooms may come in several chunks. */
    add(response: string, room: string, part: LivePart): void {
        this.#rooms = response === this.#response ? this.#rooms + 1 : 1;
        this.#response = response;
        if (this.#rooms <= AT_ONCE_ROOMS_MAX) return void this.history.addLive(room, part).catch(logged("liveWriter"));

        this.history.deferLive(room, part);
        void this.#writeInBackground();
    }

    /** Writes one room after the other, after startup. */
    async #writeInBackground(): Promise<void> {
        if (this.#isWriting) return;

        this.#isWriting = true;
        await pause(this.runtime, WRITE_DELAY_MS);
        while (await this.history.writeNextDeferred()) await pause(this.runtime, WRITE_PAUSE_MS);
        this.#isWriting = false;
    }
}
