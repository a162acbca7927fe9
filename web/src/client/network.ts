/**
 * All requests to the server use this fetch function. `src/continuity` sets one that switches to another node after a
 * failure.
 */
import { logged } from "../model/failureLog.ts";

type Fetch = typeof globalThis.fetch;

let fetchFunction: Fetch = (input, init) => globalThis.fetch(input, init);

/** Must be called before the first request. */
export function setFetch(fetchFn: Fetch): void {
    fetchFunction = fetchFn;
}

let cacheOptions: RequestInit = {};

/** Whether the browser may cache responses: images and files are requested repeatedly. Not on a shared workstation. */
export function allowHttpCache(may: boolean): void {
    cacheOptions = may ? {} : { cache: "no-store" };
}

/** Keeps an access token that expires up to date. */
export interface Authorizer {
    currentToken(): Promise<string>;
    /** Null if the session has ended. Throws if that is not known. */
    replaceToken(refused: string): Promise<string | null>;
}

let authorizer: Authorizer | null = null;

export function setAuthorizer(next: Authorizer | null): void {
    authorizer = next;
}

/** For requests that do not use `networkFetch`. */
export async function ensureFreshToken(): Promise<void> {
    await authorizer?.currentToken();
}

export const networkFetch: Fetch = (input, init) => {
    const options = { ...cacheOptions, ...init };
    const isAuthorized = authorizer !== null && new Headers(options.headers).has("Authorization");
    return authorizer && isAuthorized ? fetchWithToken(authorizer, input, options) : fetchFunction(input, options);
};

/** Repeats a request once if its token has expired, or was replaced while the request was on its way. */
async function fetchWithToken(tokens: Authorizer, input: RequestInfo | URL, init: RequestInit): Promise<Response> {
    const send = (token: string): Promise<Response> => {
        const headers = new Headers(init.headers);
        headers.set("Authorization", `Bearer ${token}`);
        return fetchFunction(input, { ...init, headers });
    };
    const token = await tokens.currentToken();
    const response = await send(token);
    if (response.status !== 401) return response;
    const body = response.clone().json() as Promise<{ errcode?: unknown }>;
    if ((await body.catch(logged("network", null)))?.errcode !== "M_UNKNOWN_TOKEN") return response;
    const next = await tokens.replaceToken(token).catch(() => {
        throw new TypeError("cannot refresh the access token");
    });
    return next ? send(next) : response;
}

/** The server that delivered this page. */
export function baseUrl(): string {
    return globalThis.location.origin;
}
