/** The user's recent calls, and which missed ones they have seen. Both are the same on all devices. */
import { ClientEvent, type MatrixClient } from "matrix-js-sdk";
import { CALL_LIST, CALLS_SEEN, parseCallList, RING_MS, unseenCalls, type ListedCall } from "../../model/callList.ts";
import { Store } from "../../model/store.ts";
import { withFailure } from "../request.ts";
import { serverNow } from "../serverTime.ts";

interface State {
    /** The latest first. */
    calls: readonly ListedCall[];
    unseen: readonly ListedCall[];
}

export class CallList extends Store<State> {
    #timer: ReturnType<typeof setTimeout> | undefined;

    constructor(private readonly sdk: MatrixClient) {
        super({ calls: [], unseen: [] });
        sdk.on(ClientEvent.AccountData, (event) => {
            if ([CALL_LIST, CALLS_SEEN, "m.ignored_user_list"].includes(event.getType())) this.#read();
        });
        this.#read();
    }

    latestIn(roomId: string): ListedCall | undefined {
        return this.getSnapshot().calls.find((call) => call.roomId === roomId);
    }

    async markSeen(): Promise<void> {
        const [latest] = this.getSnapshot().unseen;
        if (latest) await withFailure(() => this.sdk.setAccountData(CALLS_SEEN as never, { at: latest.at } as never));
    }

    #read(): void {
        const now = serverNow();
        const content = (type: string) => this.sdk.getAccountData(type as never)?.getContent<Record<string, unknown>>();
        const calls = parseCallList(content(CALL_LIST), now).filter((call) => !this.sdk.isUserIgnored(call.caller));
        this.set({ calls, unseen: unseenCalls(calls, content(CALLS_SEEN)) });

        clearTimeout(this.#timer);
        const endsNext = calls.findLast((call) => call.outcome === "ringing");
        if (endsNext) this.#timer = setTimeout(() => this.#read(), Math.min(endsNext.at - now, 0) + RING_MS);
    }
}
