/** The token with which a device joins a call, and the address of the call service. */
import type { MatrixClient } from "matrix-js-sdk";
import { Failure, toFailure } from "../failures.ts";
import { networkFetch } from "../network.ts";
import { apiPath, request } from "../request.ts";
import { logged } from "../../model/failureLog.ts";

const SERVICE = "/_alphorn/v1/calls";
/** Tokens are valid for six hours. */
const RENEW_INTERVAL_MS = 3_600_000;
const SITE_TIMEOUT_MS = 10_000;

export interface CallTransport extends Record<string, unknown> {
    type: "livekit";
    livekit_service_url: string;
}

interface OtherSite {
    server: string;
    /** Returns the node to ask. */
    node(): string;
}

/** The call service for other clients. Without a public address, only this client can be used, on any address of the server. */
export async function callTransport(client: MatrixClient): Promise<CallTransport> {
    const prefix = "/_matrix/client/unstable/org.matrix.msc4143";
    const found = await request<{ rtc_transports?: CallTransport[] }>(
        client,
        "GET",
        "/rtc/transports",
        undefined,
        undefined,
        prefix,
    );
    return found.rtc_transports?.[0] ?? { type: "livekit", livekit_service_url: client.baseUrl + SERVICE };
}

/** Returns the address of the call service on a node. */
export const socketUrl = (node: string): string => node.replace(/^http/, "ws") + SERVICE;

/**
 * The token of a call, which all nodes accept. It is renewed in advance, because a new one needs a write to the log, and
 * that can take seconds just when a node has failed.
 */
export class CallToken {
    #token: string | null = null;
    readonly #timer = setInterval(() => this.#renew().catch(logged("callAccess")), RENEW_INTERVAL_MS);

    constructor(
        private readonly client: MatrixClient,
        private readonly roomId: string,
        /** Another site that issues the token. By default, the own server does. */
        private readonly otherSite?: OtherSite,
    ) {}

    async get(): Promise<string> {
        return this.#token ?? this.#renew();
    }

    /** Forgets a token that the server has refused. */
    discard(): void {
        this.#token = null;
    }

    stop(): void {
        clearInterval(this.#timer);
    }

    async #renew(): Promise<string> {
        this.#token = await requestToken(this.client, this.roomId, this.otherSite);
        return this.#token;
    }
}

/** Returns an OpenID token for this call at this site only. With an ordinary one, the site could join all calls of the user. */
function openIdTokenFor(client: MatrixClient, roomId: string, { server }: OtherSite): Promise<unknown> {
    const path = apiPath`/user/${client.getSafeUserId()}/openid/request_token`;
    return request(client, "POST", path, { "io.alphorn.audience": `call ${server} ${roomId}` });
}

async function requestToken(client: MatrixClient, roomId: string, otherSite?: OtherSite): Promise<string> {
    const openid_token = await (otherSite ? openIdTokenFor(client, roomId, otherSite) : client.getOpenIdToken());
    const response = await networkFetch(`${otherSite?.node() ?? client.baseUrl}${SERVICE}/sfu/get`, {
        signal: otherSite ? AbortSignal.timeout(SITE_TIMEOUT_MS) : undefined,
        method: "POST",
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify({ room: roomId, openid_token, device_id: client.getDeviceId() }),
    });
    if (response.status === 401) throw new Failure("forbidden");
    const answer = (await response.json().catch(() => ({}))) as { jwt?: unknown; errcode?: unknown };
    if (typeof answer.jwt !== "string")
        throw response.ok ? new Failure("unknown") : toFailure({ errcode: answer.errcode, data: answer });
    return answer.jwt;
}
