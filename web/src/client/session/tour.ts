/** The tour that this account follows. Only its own account data can name the room, so nobody else can start one. */
import { ClientEvent, RoomStateEvent, type MatrixClient } from "matrix-js-sdk";
import { logged } from "../../model/failureLog.ts";
import { Store } from "../../model/store.ts";
import { apiPath, readAccountData, request, writeAccountData } from "../request.ts";
import { TOUR } from "./hasAccountData.ts";

const PRESSED = "io.alphorn.tour.pressed";

/** It does not wait for the first sync. After a failure, the answer is no. */
export async function followsTour(client: MatrixClient): Promise<boolean> {
    const tour = await readAccountData<{ room: string }>(client, TOUR).catch(logged("tour", null));
    return tour?.room !== undefined;
}

/** The content of the state event with the current step. It is not validated. */
export class Tour extends Store<unknown> {
    readonly #read = (): void =>
        this.set(this.client.getRoom(this.#room)?.currentState.getStateEvents(TOUR, "")?.getContent());

    constructor(private readonly client: MatrixClient) {
        super(undefined);
    }

    get #room(): string {
        return String(this.client.getAccountData(TOUR as never)?.getContent().room);
    }

    /** Naming the step makes a second press harmless. */
    async press(step: string): Promise<void> {
        await request(this.client, "PUT", apiPath`/rooms/${this.#room}/state/${PRESSED}/`, { step });
    }

    end(): Promise<void> {
        return writeAccountData(this.client, TOUR, {});
    }

    protected override onFirstSubscribe(): void {
        this.client.on(RoomStateEvent.Events, this.#read);
        this.client.on(ClientEvent.Room, this.#read);
        this.#read();
    }

    protected override onLastUnsubscribe(): void {
        this.client.off(RoomStateEvent.Events, this.#read);
        this.client.off(ClientEvent.Room, this.#read);
    }
}
