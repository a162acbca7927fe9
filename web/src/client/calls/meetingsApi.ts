/** The meetings API, typed by its OpenAPI document. */
import type { MatrixClient } from "matrix-js-sdk";
import { Failure, failureOf, toFailure } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import type { components, paths } from "../meetings/api.gen.ts";
import type { ResponseOf } from "../openapi.ts";
import { segment } from "../openapi.ts";

export type Schemas = components["schemas"];
export type Meeting = Schemas["MeetingSummary"];
export type MeetingDetails = Schemas["MeetingDetails"];

const PREFIX = "/_alphorn/v1/meetings";

/** The server has refused the input, and says why. */
export class InvalidMeeting extends Failure {
    constructor(readonly reason: string) {
        super("unknown");
    }
}

/** The server does not call a phone. `reason` is a code of the API. */
export class DiallingRefused extends Failure {
    constructor(readonly reason: string) {
        super("forbidden");
    }
}

export async function send(method: string, path: string, body?: object, token?: string | null): Promise<Response> {
    const headers = { "Content-Type": "application/json", ...(token && { Authorization: `Bearer ${token}` }) };
    const init = { method, headers, body: body && JSON.stringify(body) };
    const response = await networkFetch(baseUrl() + PREFIX + path, init).catch((error: unknown) => {
        throw toFailure(error);
    });
    if (response.ok) return response;
    const refusal = (await response.json().catch(() => ({}))) as Record<string, unknown>;
    if (typeof refusal.reason === "string") throw new DiallingRefused(refusal.reason);
    if (response.status === 400 && typeof refusal.error === "string") throw new InvalidMeeting(refusal.error);
    throw refusal.errcode ? failureOf(refusal.errcode, refusal.retry_after_ms) : new Failure("offline");
}

async function call<Verb extends string, Path extends string>(
    ...request: [method: Verb, path: Path, body?: object, token?: string | null]
): Promise<ResponseOf<paths, Verb, `${typeof PREFIX}${Path}`>> {
    return (await send(...request)).json();
}

export const describeLink = (code: string) => call("POST", "/links/describe", { code });
export const registerGuest = (guest: Schemas["NewGuest"]) => call("POST", "/links/guests", guest);

export class MeetingsApi {
    constructor(private readonly sdk: MatrixClient) {}

    list = () => this.#call("GET", "");
    create = (meeting: Schemas["NewMeeting"]) => this.#call("POST", "", meeting);
    get = (id: string) => this.#call("GET", pathOf(id));
    change = (id: string, input: Schemas["MeetingInput"]) => this.#call("PUT", pathOf(id), input);
    cancel = (id: string) => this.#call("DELETE", pathOf(id));
    changeDate = (id: string, date: Schemas["DateException"]) => this.#call("PUT", `${pathOf(id)}/dates`, date);
    replaceLink = (id: string) => this.#call("POST", `${pathOf(id)}/link`, {});
    admit = (id: string, users: string[]) => this.#call("POST", `${pathOf(id)}/admit`, { users });
    enter = (code: string) => this.#call("POST", "/links/enter", { code });

    async invitation(id: string): Promise<string> {
        const response = await send("GET", `${pathOf(id)}/invitation.ics`, undefined, this.sdk.getAccessToken());
        const text = await response.text();
        const unfolded = text.replaceAll("\r\n ", "");
        return this.reachable(unfolded) === unfolded ? text : this.reachable(unfolded);
    }

    /** A server without a configured address assumes its name in links. The address of this client is known to work. */
    reachable(text: string): string {
        return text.replaceAll(`https://${this.sdk.getDomain()}/#/meet/`, `${baseUrl()}/#/meet/`);
    }

    #call<Verb extends string, Path extends string>(
        method: Verb,
        path: Path,
        body?: object,
    ): Promise<ResponseOf<paths, Verb, `/_alphorn/v1/meetings${Path}`>> {
        return call(method, path, body, this.sdk.getAccessToken());
    }
}

const pathOf = (id: string): "/{}" => `/${segment(id)}`;
