/** Cases: their API, and the signatures of this device. docs/reference/case-proofs.md defines what is signed. */
import type { MatrixClient } from "matrix-js-sdk";
import { decode, encode, sha256, signingTime, urlSafe, visibleText, type Jws } from "../approvals/statements.ts";
import { sendToRecords } from "../compliance/api.ts";
import { Identities } from "../sdk/identities.ts";
import { apiPath } from "../request.ts";
import { serverNow } from "../serverTime.ts";
import type { components } from "./api.gen.ts";

export type Schemas = components["schemas"];

/** What a reviewer asks for. Both ends of the period belong to it. */
export interface Scope {
    rooms: Schemas["Room"][];
    from_ms: number;
    until_ms: number;
    reason: string;
}

export interface CaseRequest extends Scope {
    id: string;
    server: string;
    requester: string;
    created_at: number;
    expires_at: number;
}

const LIFETIME_MS = 14 * 24 * 3_600_000;

/** What approvers sign is the payload, so the page shows that, and not a summary of the server. */
export const requestOf = ({ payload }: Schemas["Case"]): CaseRequest => decode(payload);

export class Cases {
    readonly #identities: Identities;

    constructor(private readonly sdk: MatrixClient) {
        this.#identities = new Identities(sdk);
    }

    list = (from?: number) => this.#get<"CaseList">(from ? `/requests?from=${from}` : "/requests");
    roomsOf = (person: string) => this.#get<"RoomList">(`/rooms?${new URLSearchParams({ person })}`);
    rooms = () => this.#get<"RoomList">("/rooms");
    trust = () => this.#get<"Trust">("/trust");
    close = (id: string) => this.#send("DELETE", apiPath`/requests/${id}`);
    bundle = async (id: string) => (await this.#send("GET", apiPath`/requests/${id}/bundle`)).blob();

    async request(id: string, scope: Scope): Promise<void> {
        const now = signingTime(serverNow(), Date.now());
        const request: CaseRequest = {
            id,
            server: this.sdk.getDomain() ?? "",
            requester: this.sdk.getSafeUserId(),
            ...scope,
            reason: visibleText(scope.reason).trim(),
            created_at: now,
            expires_at: now + LIFETIME_MS,
        };
        await this.#send("PUT", apiPath`/requests/${id}`, await this.#sign("request", request));
    }

    /** Approves the request, or rejects it if there is a reason. */
    async decide(status: Schemas["Case"], reason: string | null): Promise<void> {
        const request = requestOf(status);
        const decision = {
            request_sha256: await sha256(status.payload),
            approves: reason === null,
            reason: visibleText(reason ?? "").trim(),
            signed_at: Math.max(request.created_at, signingTime(serverNow(), Date.now())),
        };
        await this.#send("PUT", apiPath`/requests/${request.id}/decision`, await this.#sign("decision", decision));
    }

    async #sign(purpose: "request" | "decision", statement: object): Promise<Jws> {
        const header = encode({ alg: "Ed25519", typ: `alphorn-case-${purpose}`, kid: this.sdk.getSafeUserId() });
        const payload = encode(statement);
        const signature = urlSafe(await this.#identities.sign(`${header}.${payload}`, this.sdk.getDeviceId()));
        return { payload, signatures: [{ protected: header, signature }] };
    }

    async #get<Name extends keyof Schemas>(path: string): Promise<Schemas[Name]> {
        return (await this.#send("GET", path)).json();
    }

    #send(method: string, path: string, body?: unknown): Promise<Response> {
        return sendToRecords(this.sdk, method, `/_alphorn/v1/cases${path}`, body);
    }
}
