/** Signing in, and the stored session. Does not load the SDK, so that the sign-in page stays small. */
import { provePassword, SENT_ENTRY } from "./passwordProof.ts";
import { parseNewHome } from "../../model/moves.ts";
import { Failure, failureOf, toFailure, MovedFailure } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import { goToSignInPage, returnFromSignInPage, type BrowserSignIn, type Granted, type Tokens } from "./oauth.ts";
import { endDetour, extendScreenLock, storeCredentials, type UnlockCredentials } from "./credentials.ts";
import { rememberShared } from "./sharedComputer.ts";
import { Vault } from "./vault.ts";
import { createWindowKey, deleteWindowKey, windowKey } from "./windowKey.ts";
import { clearLocalStorage } from "./clearBrowserData.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

export interface Session extends Tokens {
    userId: string;
    deviceId: string;
    /** 32 random bytes that encrypt the crypto store. */
    storageKey: number[];
    /** On a shared workstation, stored data is encrypted with a key of this window, and less is stored. */
    shared: boolean;
    /** The session is new: all other data on this device belongs to an earlier session. */
    fresh?: boolean;
    /** It began with the link for a newcomer, who may have no other way to sign in. */
    isEntry?: boolean;
}

const SESSION_ENTRY = "session";
/** The minimum space that a new session needs, mainly for its keys. */
const SESSION_BYTES = 512 * 1024;

let vault: Promise<Vault> | null = null;

export function openVault(): Promise<Vault> {
    vault ??= Vault.open();
    return vault;
}

export async function loadSession(): Promise<Session | null> {
    return (await openVault()).get<Session>(SESSION_ENTRY);
}

export async function deleteSession(): Promise<void> {
    const open = await openVault();
    vault = null;
    await open.destroy();
    clearLocalStorage();
}

/** Returns true if a session is stored, but only another window has its key. That window may have been closed. */
export async function hasSessionOfOtherWindow(): Promise<boolean> {
    return (await (await openVault()).names()).includes(SESSION_ENTRY);
}

/**
 * Called before the request to sign in: on a full device the keys of the new session would be lost, and an invitation
 * used up.
 */
export async function ensureFreeSpace(): Promise<void> {
    try {
        await (await openVault()).checkFreeSpace(SESSION_BYTES);
    } catch (error) {
        throw toFailure(error);
    }
}

/** Returns error responses with their status, instead of throwing. */
export async function requestJson(
    path: string,
    body?: unknown,
): Promise<{ status: number; answer: Record<string, unknown> }> {
    let response: Response;
    try {
        response = await networkFetch(baseUrl() + path, {
            method: body === undefined ? "GET" : "POST",
            headers: { "Content-Type": "application/json" },
            body: body === undefined ? undefined : JSON.stringify(body),
        });
    } catch (error) {
        throw toFailure(error);
    }
    if (response.status >= 502 && response.status <= 504) throw new Failure("offline");
    return { status: response.status, answer: (await response.json().catch(() => ({}))) as Record<string, unknown> };
}

export interface Credentials {
    user: string;
    password: string;
    shared: boolean;
    deviceName: string;
    /** The session that the server has ended temporarily. Its stored data is used again. */
    previousSession?: Session;
}

export async function signIn({ user, password, shared, deviceName, previousSession }: Credentials): Promise<Session> {
    // An existing session continues even on a full device.
    if (!previousSession) await ensureFreeSpace();
    const deviceId = previousSession?.deviceId;
    const { sent, credentials } = await provePassword(user, password);
    const { status, answer } = await requestJson("/_matrix/client/v3/login", {
        type: "m.login.password",
        identifier: /^[^@]+@/.test(user.trim())
            ? { type: "m.id.thirdparty", medium: "email", address: user.trim() }
            : { type: "m.id.user", user: user.trim() },
        password: sent,
        ...(deviceId ? { device_id: deviceId } : { initial_device_display_name: deviceName }),
    });
    if (status === 200) return saveSession(answer, { shared, credentials, again: previousSession });
    const home = parseNewHome(answer);
    if (home) throw new MovedFailure(home);
    // The person may have typed an e-mail address.
    await followPolicy(answer, {
        shared,
        deviceName,
        deviceId,
        user: String(answer["io.alphorn.user_id"] ?? user),
        credentials,
    });
    const failure = failureOf(answer.errcode, answer.retry_after_ms);
    throw failure.kind === "forbidden" ? new Failure("wrong-password") : failure;
}

/** Throws if the password was correct but is not enough. For a second factor, the server's own page opens. */
export async function followPolicy(refusal: Record<string, unknown>, device: BrowserSignIn): Promise<void> {
    const { errcode, "io.alphorn.reason": reason, "io.alphorn.ticket": ticket } = refusal;
    if (!reason) return;
    if (typeof ticket !== "string") throw failureOf(errcode, undefined, reason);
    await goToSignInPage({ ...device, ticket });
    throw new Failure("given-up");
}

/** Stores the session with which the server's own page has sent the browser back. Null if there is none. */
export async function finishBrowserSignIn(): Promise<Session | null> {
    const granted = await returnFromSignInPage();
    const credentials = endDetour(granted?.userId);
    return granted && storeSession(granted, credentials, (await loadSession()) ?? undefined);
}

/** Stores a response of `/login` or `/register`. */
export async function saveSession(
    answer: Record<string, unknown>,
    { shared, credentials, again }: { shared: boolean; credentials: UnlockCredentials; again?: Session },
): Promise<Session> {
    const { user_id, device_id, access_token } = answer;
    if (typeof user_id !== "string" || typeof device_id !== "string" || typeof access_token !== "string") {
        throw new Failure("unknown");
    }
    const granted = { userId: user_id, deviceId: device_id, shared, tokens: { accessToken: access_token } };
    return storeSession(granted, credentials, again);
}

export async function markAsEntry(session: Session): Promise<Session> {
    const marked = { ...session, isEntry: true };
    await (await openVault()).put(SESSION_ENTRY, marked);
    return marked;
}

export async function storeTokens(deviceId: string, tokens: Tokens): Promise<void> {
    const session = await loadSession();
    if (session?.deviceId === deviceId) await (await openVault()).put(SESSION_ENTRY, { ...session, ...tokens });
}

export async function storeSession(
    { userId, deviceId, shared, tokens }: Granted,
    credentials: UnlockCredentials,
    again?: Session,
): Promise<Session> {
    // The marks would help to guess a password.
    sessionStorage.removeItem(SENT_ENTRY);
    const same = again?.userId === userId && again.deviceId === deviceId;
    const storageKey = same ? again.storageKey : [...crypto.getRandomValues(new Uint8Array(32))];
    if (!same && (shared || (await windowKey()))) await resetVault(shared);
    const session: Session = {
        userId,
        deviceId,
        ...tokens,
        storageKey,
        shared,
        fresh: !same,
    };
    const stored = openVault().then(async (open) => {
        await storeCredentials(open, credentials);
        if (shared) await extendScreenLock(open, credentials);
        await open.put(SESSION_ENTRY, session);
        rememberShared(shared);
    });
    await (same ? stored.catch((error: unknown) => logFailure("the session is not kept", error)) : stored);
    // Asks the browser not to delete the data when space runs low. Firefox asks the user, who may never answer.
    if (!shared) void navigator.storage?.persist?.().catch(logged("session", false));
    return session;
}

/** Each session has its own key. */
async function resetVault(shared: boolean): Promise<void> {
    await (await openVault()).destroy();
    vault = null;
    if (shared) createWindowKey();
    else deleteWindowKey();
}

/** The data of earlier sessions has been deleted: from now on everything on this device belongs to this session. */
export async function markSessionStarted(session: Session): Promise<void> {
    await (await openVault()).put(SESSION_ENTRY, { ...session, fresh: false });
}
