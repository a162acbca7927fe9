/** Moves the account to another site, or takes over one from there. The servers do the work. */
import { ClientEvent, type MatrixClient, type MatrixEvent } from "matrix-js-sdk";
import type { MovePreview, MoveStatus } from "../../model/moves.ts";
import { Store, throttle } from "../../model/store.ts";
import { request } from "../request.ts";
import type { Reauthentication } from "./reauthentication.ts";

const API = "/_alphorn/v1/moves";
const RELOAD_MS = 500;

/** Null until the server has answered. */
export class Moves extends Store<MoveStatus | null> {
    #requests = 0;
    readonly #reload = throttle(() => void this.#load(), RELOAD_MS);
    readonly #changed = (event: MatrixEvent): void => {
        if (event.getType().startsWith("io.alphorn.move.")) this.#reload();
    };

    constructor(
        private readonly client: MatrixClient,
        private readonly reauthentication: Reauthentication,
    ) {
        super(null);
    }

    preview(to: string): Promise<MovePreview> {
        return request(this.client, "GET", "/preview", undefined, { to }, API);
    }

    offer(to: string): Promise<void> {
        return this.#change("PUT", "/departure", to);
    }

    accept(from: string): Promise<void> {
        return this.#change("PUT", "/arrival", from);
    }

    cancel(side: "departure" | "arrival"): Promise<void> {
        return this.#change("POST", `/${side}/cancel`);
    }

    protected override onFirstSubscribe(): void {
        this.client.on(ClientEvent.AccountData, this.#changed);
        this.#reload();
    }

    protected override onLastUnsubscribe(): void {
        this.client.off(ClientEvent.AccountData, this.#changed);
    }

    async #change(method: "PUT" | "POST", path: string, user_id?: string): Promise<void> {
        // The challenge of the server must not be converted to a failure.
        await this.reauthentication.run((auth) =>
            this.client.http.authedRequest(method as never, path, undefined, { user_id, auth }, { prefix: API }),
        );
        await this.#load();
    }

    async #load(): Promise<void> {
        const number = ++this.#requests;
        const status = await request<MoveStatus>(this.client, "GET", "/status", undefined, undefined, API).catch(
            () => null,
        );
        if (status && number === this.#requests) this.set(status);
    }
}
