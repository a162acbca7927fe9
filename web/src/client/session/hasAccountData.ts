/** Whether the account's data has a field. The code of moves and tours is only loaded for the few accounts that have one. */
import { ClientEvent, type MatrixClient } from "matrix-js-sdk";
import { Store } from "../../model/store.ts";

/** The account data that names the `room` of a tour, and that room's state event with the current step. */
export const TOUR = "io.alphorn.tour";

export class HasAccountData extends Store<boolean> {
    readonly #read = (): void =>
        this.set(this.field in (this.client.getAccountData(this.type as never)?.getContent() ?? {}));

    constructor(
        private readonly client: MatrixClient,
        private readonly type: string,
        private readonly field: string,
    ) {
        super(false);
    }

    protected override onFirstSubscribe(): void {
        this.client.on(ClientEvent.AccountData, this.#read);
        this.#read();
    }

    protected override onLastUnsubscribe(): void {
        this.client.off(ClientEvent.AccountData, this.#read);
    }
}
