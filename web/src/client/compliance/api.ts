/** The API for legal holds, classes of rooms, and the roles that manage them. */
import type { paths } from "./api.gen.ts";
import type { MatrixClient } from "matrix-js-sdk";
import { Rejection } from "../alerts/api.ts";
import { Failure, failureOf, toFailure } from "../failures.ts";
import { networkFetch } from "../network.ts";
import { apiPath } from "../request.ts";
import { PREFIX, type Schemas } from "./status.ts";
import { segment, type ResponseOf } from "../openapi.ts";

export type Change = Schemas["ComplianceChange"];

export class ComplianceApi {
    constructor(private readonly client: MatrixClient) {}

    roles = () => this.#call("GET", "/roles");
    setRoles = (user: string, roles: Schemas["ComplianceRoles"]) => this.#call("PUT", `/roles/${segment(user)}`, roles);

    holds = (released: boolean) => this.#call("GET", `/holds?released=${released}`);
    placeHold = (id: string, hold: Schemas["Hold"]) => this.#call("PUT", `/holds/${segment(id)}`, hold);
    heldRooms = (id: string) => this.#call("GET", `/holds/${segment(id)}/rooms`);
    exportHold = async (id: string) => (await this.#send("GET", apiPath`/holds/${id}/export`)).blob();
    heldFile = async (id: string, file: string) =>
        (await this.#send("GET", apiPath`/holds/${id}/files/${file}`)).blob();

    classes = () => this.#call("GET", "/classes");
    disposal = () => this.#call("GET", "/disposal");
    resumeDisposal = () => this.#call("POST", "/disposal/resume");

    contentRules = () => this.#call("GET", "/content-rules");
    contentChecks = (before?: number) =>
        this.#call("GET", before ? `/content-checks?before=${before}` : "/content-checks");

    preview = (change: Change) => this.#call("POST", "/changes/preview", change);
    change = (change: Change) => this.#call("POST", "/changes", change);
    proposals = () => this.#call("GET", "/proposals");
    confirm = (id: string) => this.#call("POST", `/proposals/${segment(id)}/confirm`);
    reject = (id: string) => this.#call("DELETE", `/proposals/${segment(id)}`);

    async #call<Verb extends string, Path extends string>(
        method: Verb,
        path: Path,
        body?: unknown,
    ): Promise<ResponseOf<paths, Verb, `/_alphorn/v1/compliance${Path}`>> {
        return (await this.#send(method, path, body)).json();
    }

    #send(method: string, path: string, body?: unknown): Promise<Response> {
        return sendToRecords(this.client, method, PREFIX + path, body);
    }
}

/** Sends a request to one of the APIs behind the page Records. The response can be a large file. */
export async function sendToRecords(
    client: MatrixClient,
    method: string,
    path: string,
    body?: unknown,
): Promise<Response> {
    const response = await networkFetch(`${client.baseUrl}${path}`, {
        method,
        headers: { Authorization: `Bearer ${client.getAccessToken()}`, "Content-Type": "application/json" },
        body: method === "GET" ? undefined : JSON.stringify(body ?? {}),
    }).catch((error) => Promise.reject(toFailure(error)));
    if (response.ok) return response;
    if (response.status >= 502 && response.status <= 504) throw new Failure("offline");
    const refusal = (await response.json().catch(() => ({}))) as Partial<Schemas["Refusal"]>;
    if (response.status === 400 || response.status === 409) throw new Rejection(refusal.error);
    throw failureOf(refusal.errcode, refusal.retry_after_ms);
}
