/** Letting other devices in, and helping people who cannot sign in. */
import type { MatrixClient } from "matrix-js-sdk";
import { apiPath, request } from "../request.ts";
import { SIGN_IN_API } from "./signInOptions.ts";

export interface WaitingDevice {
    code: string;
    app: string;
    address: string;
}

export interface SignInWays {
    passkeys: number;
    authenticator_app: boolean;
    recovery_codes: number;
    identities: { provider: string; issuer: string; subject: string }[];
}

export interface IssuedCode {
    code: string;
    expires_at: number;
}

export function findWaitingDevice(client: MatrixClient, code: string): Promise<WaitingDevice> {
    return request(client, "GET", apiPath`/requests/${code}`, undefined, undefined, SIGN_IN_API);
}

export function decideWaitingDevice(client: MatrixClient, code: string, allow: boolean): Promise<unknown> {
    return request(client, "POST", apiPath`/requests/${code}`, { allow }, undefined, SIGN_IN_API);
}

export function fetchSignInWays(client: MatrixClient, userId: string): Promise<SignInWays> {
    return request(client, "GET", apiPath`/people/${userId}`, undefined, undefined, SIGN_IN_API);
}

export function issueCode(client: MatrixClient, userId: string, reason: string): Promise<IssuedCode> {
    return request(client, "POST", apiPath`/people/${userId}/code`, { reason }, undefined, SIGN_IN_API);
}

export async function removeIdentity(
    client: MatrixClient,
    userId: string,
    { issuer, subject }: SignInWays["identities"][number],
): Promise<void> {
    const body = { issuer, unlink: true, links: [{ user_id: userId, subject }] };
    const { errors } = await request<{ errors: (string | null)[] }>(
        client,
        "POST",
        "/identities",
        body,
        undefined,
        SIGN_IN_API,
    );
    if (errors[0]) throw new Error(errors[0]);
}

export function resetFactors(client: MatrixClient, userId: string, reason: string): Promise<unknown> {
    return request(client, "POST", apiPath`/people/${userId}/reset`, { reason }, undefined, SIGN_IN_API);
}

/** An identity provider or the directory, and what an administrator has declared about it. */
export interface SignInService {
    id: string;
    name: string;
    state: "working" | "failed" | "compromised";
}

export function fetchSignInServices(client: MatrixClient): Promise<{ services: SignInService[] }> {
    return request(client, "GET", "/services", undefined, undefined, SIGN_IN_API);
}

export function declareService(
    client: MatrixClient,
    { id, state }: SignInService,
    reason: string | null,
): Promise<unknown> {
    return request(client, "PUT", "/services", { service: id, state, reason }, undefined, SIGN_IN_API);
}
