/** The meetings API, typed by its OpenAPI document. */
import type { MatrixClient } from "matrix-js-sdk";
import { Failure, failureOf, toFailure } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import type { components } from "./api.gen.ts";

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

async function send(method: string, path: string, body?: object, token?: string | null): Promise<Response> {
    const headers = { "Content-Type": "application/json", ...(token && { Authorization: `Bearer ${token}` }) };
    const init = { method, headers, body: body && JSON.stringify(body) };
    const response = await networkFetch(baseUrl() + PREFIX + path, init).catch((error: unknown) => {
        throw toFailure(error);
    });
    if (response.ok) return response;
    const refusal = (await response.json().catch(() => ({}))) as Record<string, unknown>;
    if (response.status === 400 && typeof refusal.error === "string") throw new InvalidMeeting(refusal.error);
    throw refusal.errcode ? failureOf(refusal.errcode, refusal.retry_after_ms) : new Failure("offline");
}

async function call<Name extends keyof Schemas>(...request: Parameters<typeof send>): Promise<Schemas[Name]> {
    return (await send(...request)).json();
}

export const describeLink = (code: string) => call<"LinkInfo">("POST", "/links/describe", { code });
export const registerGuest = (guest: Schemas["NewGuest"]) => call<"GuestSession">("POST", "/links/guests", guest);

export class MeetingsApi {
    constructor(private readonly sdk: MatrixClient) {}

    list = () => this.#call<"MeetingList">("GET", "");
    create = (meeting: Schemas["NewMeeting"]) => this.#call<"MeetingDetails">("POST", "", meeting);
    get = (id: string) => this.#call<"MeetingDetails">("GET", pathOf(id));
    change = (id: string, input: Schemas["MeetingInput"]) => this.#call<"MeetingDetails">("PUT", pathOf(id), input);
    cancel = (id: string) => this.#call<"Empty">("DELETE", pathOf(id));
    replaceLink = (id: string) => this.#call<"MeetingDetails">("POST", `${pathOf(id)}/link`, {});
    admit = (id: string, users: string[]) => this.#call<"Empty">("POST", `${pathOf(id)}/admit`, { users });
    enter = (code: string) => this.#call<"Entry">("POST", "/links/enter", { code });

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

    #call<Name extends keyof Schemas>(method: string, path: string, body?: object): Promise<Schemas[Name]> {
        return call<Name>(method, path, body, this.sdk.getAccessToken());
    }
}

const pathOf = (id: string): string => `/${encodeURIComponent(id)}`;
