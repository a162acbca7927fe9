/** The API for webhooks of rooms, slash commands and bots, typed by its OpenAPI document. */
import { MatrixError, type MatrixClient, type Method } from "matrix-js-sdk";
import { Rejection } from "../alerts/api.ts";
import { toFailure } from "../failures.ts";
import { baseUrl } from "../network.ts";
import type { components, paths } from "./api.gen.ts";
import { PREFIX } from "./commands.ts";
import { segment, type ResponseOf } from "../openapi.ts";

export type Schemas = components["schemas"];
export type Hook = Schemas["HookStatus"];
export type HookKind = Schemas["HookKind"];
export type HookSecrets = Schemas["HookSecrets"];

export class IntegrationsApi {
    constructor(private readonly sdk: MatrixClient) {}

    roomHooks = (roomId: string) => this.#call("GET", `/rooms/${segment(roomId)}/hooks`);
    create = async (input: Schemas["HookInput"]) => this.#reachable(await this.#call("POST", "/hooks", input));
    change = (id: string, input: Schemas["HookInput"]) => this.#call("PUT", `/hooks/${segment(id)}`, input);
    replaceSecrets = async (id: string, hours: number) =>
        this.#reachable(await this.#call("POST", `/hooks/${segment(id)}/secrets`, { overlap_hours: hours }));
    delete = (id: string) => this.#call("DELETE", `/hooks/${segment(id)}`);

    bots = () => this.#call("GET", "/bots");
    createBot = (bot: Schemas["NewBot"]) => this.#call("POST", "/bots", bot);
    deleteBot = (id: string) => this.#call("DELETE", `/bots/${segment(id)}`);
    createToken = (id: string) => this.#call("POST", `/bots/${segment(id)}/devices`, {});
    revokeToken = (id: string, device: string) =>
        this.#call("DELETE", `/bots/${segment(id)}/devices/${segment(device)}`);

    /** The commands, and at most this many pages of hooks. */
    async allHooks(pages: number, from = ""): Promise<Schemas["AllHooks"]> {
        const page = await this.#call("GET", `/hooks?from=${segment(from)}`);
        if (!page.next || pages === 1) return page;
        const rest = await this.allHooks(pages - 1, page.next);
        return { commands: page.commands, hooks: [...page.hooks, ...rest.hooks], next: rest.next };
    }

    /** A server without a configured address assumes its name. The address of this client is known to work. */
    #reachable(secrets: HookSecrets): HookSecrets {
        return { ...secrets, url: secrets.url?.replace(`https://${this.sdk.getDomain()}/`, `${baseUrl()}/`) ?? null };
    }

    async #call<Verb extends string, Path extends string>(
        method: Verb,
        path: Path,
        body?: object,
    ): Promise<ResponseOf<paths, Verb, `/_alphorn/v1/integrations${Path}`>> {
        try {
            return await this.sdk.http.authedRequest(method as Method, path, undefined, body, { prefix: PREFIX });
        } catch (error) {
            const isRejected = error instanceof MatrixError && (error.httpStatus === 400 || error.httpStatus === 409);
            throw isRejected ? new Rejection(error.data.error) : toFailure(error);
        }
    }
}
