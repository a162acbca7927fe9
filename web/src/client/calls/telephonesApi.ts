/** The API for telephones in meetings, typed by its OpenAPI document. */
import type { MatrixClient } from "matrix-js-sdk";
import type { components, paths } from "../conferences/api.gen.ts";
import { segment, type ResponseOf } from "../openapi.ts";
import { send } from "./meetingsApi.ts";

export type Telephone = components["schemas"]["TelephoneView"];
export type Callee = { number: string } | { user_id: string };

const attempt = (callee: Callee): object => ({ ...callee, transaction_id: crypto.randomUUID() });

export class TelephonesApi {
    constructor(private readonly sdk: MatrixClient) {}

    telephony = () => this.#call("GET", "");
    callDeskPhone = (callee: Callee) => this.#call("POST", "", attempt(callee));
    list = (meeting: string) => this.#call("GET", `/${segment(meeting)}`);
    dial = (meeting: string, callee: Callee) => this.#call("POST", `/${segment(meeting)}`, attempt(callee));
    hangUp = (meeting: string, id: string) => this.#call("DELETE", `/${segment(meeting)}/${segment(id)}`);
    sendKeys = (meeting: string, id: string, keys: string) =>
        this.#call("POST", `/${segment(meeting)}/${segment(id)}/keys`, { keys });

    async #call<Verb extends string, Path extends string>(
        method: Verb,
        path: Path,
        body?: object,
    ): Promise<ResponseOf<paths, Verb, `/_alphorn/v1/meetings/telephones${Path}`>> {
        return (await send(method, `/telephones${path}`, body, this.sdk.getAccessToken())).json();
    }
}
