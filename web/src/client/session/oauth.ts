/** Signing in on the server's own pages, with the OAuth 2.0 API. The server knows this client and asks for no consent. */
import { randomBytes, toBase64Url } from "../bytes.ts";
import { Failure, toFailure } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import { serverNow } from "../serverTime.ts";
import { startDetour, type UnlockCredentials } from "./credentials.ts";
import { rememberShared } from "./sharedComputer.ts";
import { fetchSignInOptions, pageUrl } from "./signInOptions.ts";

const CLIENT_ID = "alphorn-web";
/**
 * Chromium sometimes loses the session storage on the way through other sites. The name lacks the usual prefix, because
 * an ended session may still be deleting those entries.
 */
const PENDING_ENTRY = "alphorn-sign-in";

export interface Tokens {
    accessToken: string;
    refreshToken?: string;
    /** When the tokens should be refreshed, in server time. */
    refreshAt?: number;
}

export interface BrowserSignIn {
    shared: boolean;
    deviceName: string;
    /** The device that signs in again. */
    deviceId?: string;
    /** The index of an identity provider. */
    provider?: number;
    /** Proves that the correct password was just entered. */
    ticket?: string;
    user?: string;
    credentials?: UnlockCredentials;
}

interface Pending {
    state: string;
    verifier: string;
    deviceId: string;
    deviceName: string;
    shared: boolean;
    /** The page that the user wanted to open. */
    path: string;
}

export const newDeviceId = (): string => String.fromCharCode(...randomBytes(12).map((byte) => 65 + (byte % 26)));

export const scopeOf = (deviceId: string): string => `urn:matrix:client:api:* urn:matrix:client:device:${deviceId}`;

/** Leaves this page. */
export async function goToSignInPage({ provider, ticket, user, credentials, ...device }: BrowserSignIn): Promise<void> {
    const options = await fetchSignInOptions();
    // The public name may be what has failed. Only a provider needs it, to send the browser back.
    const home = provider === undefined && options?.host === location.host ? `${baseUrl()}/` : pageUrl(options, "/");
    // The server sends codes only to addresses that it knows.
    if (home !== `${baseUrl()}/`) return location.assign(home);
    // On a shared computer the stored keys do not outlast a visit to another page.
    const known = device.shared ? undefined : device.deviceId;
    const pending: Pending = {
        ...device,
        state: toBase64Url(randomBytes(18)),
        verifier: toBase64Url(randomBytes(36)),
        deviceId: known ?? newDeviceId(),
        path: location.pathname.startsWith("/invite") ? "/" : location.pathname + location.search,
    };
    localStorage.setItem(PENDING_ENTRY, JSON.stringify(pending));
    rememberShared(device.shared);
    startDetour(user ?? "", credentials ?? {});
    const challenge = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(pending.verifier));
    const query = new URLSearchParams({
        response_type: "code",
        response_mode: "fragment",
        client_id: CLIENT_ID,
        redirect_uri: home,
        scope: scopeOf(pending.deviceId),
        state: pending.state,
        code_challenge: toBase64Url(new Uint8Array(challenge)),
        code_challenge_method: "S256",
        ui_locales: document.documentElement.lang,
        login_hint: user ?? "",
        // The provider may still know the previous user of a shared computer.
        prompt: pending.shared ? "login" : "",
        "io.alphorn.provider": String(provider ?? ""),
        "io.alphorn.ticket": ticket ?? "",
    });
    location.assign(`/oauth2/authorize?${query}`);
}

export interface Granted {
    userId: string;
    deviceId: string;
    shared: boolean;
    tokens: Tokens;
}

/** Exchanges the code with which the server has sent the browser back. Null if this page was not opened that way. */
export async function returnFromSignInPage(): Promise<Granted | null> {
    const fields = new URLSearchParams(location.hash.slice(1));
    if (!fields.has("state")) return null;
    const pending = JSON.parse(localStorage.getItem(PENDING_ENTRY) ?? "null") as Pending | null;
    localStorage.removeItem(PENDING_ENTRY);
    const isOwn = pending?.state === fields.get("state");
    history.replaceState(null, "", baseUrl() + (isOwn ? pending.path : "/"));
    dispatchEvent(new PopStateEvent("popstate"));
    const code = fields.get("code");
    if (!isOwn || !code) return null;
    const answer = await requestTokens({
        grant_type: "authorization_code",
        code,
        code_verifier: pending.verifier,
        redirect_uri: `${baseUrl()}/`,
        "io.alphorn.device_name": pending.deviceName,
    });
    if (!answer) throw new Failure("unknown");
    return { ...answer, shared: pending.shared };
}

/** Null if the session has ended. Throws if that is not known. */
export async function refreshTokens(refreshToken: string): Promise<Tokens | null> {
    return (await requestTokens({ grant_type: "refresh_token", refresh_token: refreshToken }))?.tokens ?? null;
}

interface TokenResponse {
    access_token: string;
    refresh_token: string;
    expires_in: number;
    "io.alphorn.user_id": string;
    /** Not the requested id if that is in use and another device has let this one in. */
    "io.alphorn.device_id": string;
}

export function postForm(endpoint: "token" | "device", fields: Record<string, string>): Promise<Response> {
    const body = new URLSearchParams({ ...fields, client_id: CLIENT_ID });
    return networkFetch(`${baseUrl()}/oauth2/${endpoint}`, { method: "POST", body }).catch((error: unknown) => {
        throw toFailure(error);
    });
}

async function requestTokens(fields: Record<string, string>): Promise<Omit<Granted, "shared"> | null> {
    return readTokens(await postForm("token", fields));
}

export async function readTokens(response: Response): Promise<Omit<Granted, "shared"> | null> {
    // 404: the server no longer offers this API.
    if (response.status === 400 || response.status === 404) return null;
    if (!response.ok) throw new Failure("offline");
    const answer = (await response.json()) as TokenResponse;
    // After four fifths of the lifetime.
    const refreshAt = serverNow() + answer.expires_in * 800;
    const tokens = { accessToken: answer.access_token, refreshToken: answer.refresh_token, refreshAt };
    return { userId: answer["io.alphorn.user_id"], deviceId: answer["io.alphorn.device_id"], tokens };
}
