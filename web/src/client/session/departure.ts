/** Whether the account may be moving to another site. The code of moves is only loaded then. */
import { ClientEvent, type MatrixClient } from "matrix-js-sdk";
import { DEPARTURE } from "../../model/moves.ts";
import { Store } from "../../model/store.ts";

export class HasDeparture extends Store<boolean> {
    readonly #read = (): void =>
        this.set("sealed" in (this.client.getAccountData(DEPARTURE as never)?.getContent() ?? {}));

    constructor(private readonly client: MatrixClient) {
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
