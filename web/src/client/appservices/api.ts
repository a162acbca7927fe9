/** The API for bridges and other application services, typed by its OpenAPI document. */
import type { AlphornClient } from "../client.ts";
import { failureOf, toFailure } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import type { components, paths } from "./api.gen.ts";
import { segment, type ResponseOf } from "../openapi.ts";

type Schemas = components["schemas"];
export type Bridge = Schemas["ServiceStatus"];
export type BridgeFailure = Schemas["Failure"];

/** The server refuses a registration. The message is that of the server. */
export class InvalidRegistration extends Error {}

export class BridgesApi {
    constructor(private readonly client: AlphornClient) {}

    list = async () => (await this.#call("GET", "/services")).services;
    add = (registration: string, name: string) => this.#call("POST", "/services", { registration, name });
    create = (service: Schemas["NewService"]) => this.#call("POST", "/registrations", service);
    remove = (id: string) => this.#call("DELETE", `/services/${segment(id)}`);
    setPaused = (id: string, paused: boolean) => this.#call("PUT", `/services/${segment(id)}/paused`, { paused });
    discardBacklog = (id: string) => this.#call("DELETE", `/services/${segment(id)}/backlog`);
    ping = async (id: string) => (await this.#call("POST", `/services/${segment(id)}/ping`)).failure;
    namesIn = async (roomId: string) => (await this.#call("GET", `/rooms/${segment(roomId)}`)).names;

    async #call<Verb extends string, Path extends string>(
        method: Verb,
        path: Path,
        body?: unknown,
    ): Promise<ResponseOf<paths, Verb, `/_alphorn/v1/appservices${Path}`>> {
        const response = await networkFetch(`${baseUrl()}/_alphorn/v1/appservices${path}`, {
            method,
            headers: { Authorization: `Bearer ${this.client.sdk.getAccessToken()}` },
            body: body === undefined ? undefined : JSON.stringify(body),
        }).catch((error) => Promise.reject(toFailure(error)));
        const content = await response.json().catch(() => ({}));
        if (response.ok) return content;
        if (response.status === 400 || response.status === 409) throw new InvalidRegistration(content.error);
        throw failureOf(content.errcode, content.retry_after_ms);
    }
}
