/**
 * Turns a typed password into what is sent in its place. Every request with a password comes through here. The password
 * itself is sent only after a click. Does not load the SDK.
 */
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import { WritableStore } from "../../model/store.ts";
import { Failure, failureOf } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import { digestOf, type UnlockCredentials } from "./credentials.ts";
import { newSalt, signInSecret } from "./derivation.ts";
import { SIGN_IN_API } from "./signInOptions.ts";
import { logged } from "../../model/failureLog.ts";

/**
 * Marks the passwords that this tab has sent themselves, by 18 bits of their digest. The
 * server's pages use the same entry.
 */
export const SENT_ENTRY = "alphorn-sent-passwords";
const SENT_MARK_LENGTH = 3;
const LENGTH_MIN = 8;

export type SendingReason = "directory" | "older-account";

export interface PasswordMethod {
    /** Null while the server cannot take secrets. */
    salt: string | null;
    /** Why the server asks for the password itself. */
    reason: SendingReason | null;
    lengthMin: number;
}

export interface PasswordProof {
    /** The value for the request's field `password`. */
    sent: string;
    credentials: UnlockCredentials;
}

/** A password field shows this. With `answer`, it asks whether the password may be sent for that name. */
export const sendingNotice = new WritableStore<{
    reason: SendingReason;
    user?: string;
    answer?(maySend: boolean): void;
} | null>(null);

export async function fetchPasswordMethod(user: string): Promise<PasswordMethod> {
    const response = await networkFetch(`${baseUrl()}${SIGN_IN_API}/password-method`, {
        method: "POST",
        body: JSON.stringify({ user }),
    }).catch(logged("passwordProof", null));
    // During an upgrade, a node of version 1.0 can respond.
    if (response?.status === 404) return { salt: null, reason: "older-account", lengthMin: LENGTH_MIN };
    const answer = (await response?.json().catch(logged("passwordProof", null))) as
        | Record<string, unknown>
        | null
        | undefined;
    if (!answer) throw new Failure("offline");
    if (!response?.ok) throw failureOf(answer.errcode, answer.retry_after_ms);
    const salt = /^[0-9a-f]{32}$/.exec(String(answer.salt))?.[0] ?? null;
    const reason = answer.has_directory ? "directory" : "older-account";
    return {
        salt,
        reason: answer.sends_password || !salt ? reason : null,
        lengthMin: Math.max(Number(answer.length_min) || 0, LENGTH_MIN),
    };
}

async function askConsent(reason: SendingReason, user?: string): Promise<void> {
    const maySend = await new Promise<boolean>((answer) => sendingNotice.set({ reason, user, answer }));
    sendingNotice.set(null);
    if (!maySend) throw new Failure("given-up");
}

/** The caller has the consent that `method.reason` needs. */
export async function proveAnnounced(
    password: string,
    { salt, reason }: PasswordMethod,
    digesting = digestOf(password),
): Promise<PasswordProof> {
    const digest = await digesting;
    const credentials = { password: { digest, chosen: false, salt: salt ?? undefined } };
    if (!salt) return { sent: password, credentials };

    const marks = sessionStorage.getItem(SENT_ENTRY) ?? "";
    const mark = digest.slice(0, SENT_MARK_LENGTH);
    if (reason) {
        sessionStorage.setItem(SENT_ENTRY, `${marks} ${mark}`);
        return { sent: `$alphorn1-move$${salt}$${password}`, credentials };
    }

    // It may have gone out under a mistyped name, and then the account has to say so.
    const secret = await signInSecret(digest, salt);
    return { sent: marks.includes(mark) ? asSeen(secret) : secret, credentials };
}

export async function provePassword(user: string, password: string): Promise<PasswordProof> {
    const digesting = digestOf(password);
    const method = await fetchPasswordMethod(user);
    if (method.reason) await askConsent(method.reason, user);
    return proveAnnounced(password, method, digesting);
}

/** `words`: what others know about the person. */
export async function isWeakPassword(password: string, words: readonly string[]): Promise<boolean> {
    const { isWeak } = await loadWithRetry(() => import("../../model/passwordStrength.ts"));
    return isWeak(password, [...words, location.hostname]);
}

/** For a server that is known to take secrets. */
export async function deriveNewPassword(password: string): Promise<PasswordProof> {
    const [digest, salt] = [await digestOf(password), newSalt()];
    return { sent: await signInSecret(digest, salt), credentials: { password: { digest, chosen: true, salt } } };
}

export async function proveNewPassword(password: string, words: readonly string[]): Promise<PasswordProof> {
    const [{ salt, lengthMin }, isWeak] = await Promise.all([fetchPasswordMethod(""), isWeakPassword(password, words)]);
    if (isWeak || [...password].length < lengthMin) throw new Failure("weak-password");
    if (salt) return deriveNewPassword(password);
    await askConsent("older-account");
    return { sent: password, credentials: { password: { digest: await digestOf(password), chosen: true } } };
}

/** A password that an administrator passes on counts as seen. */
export async function proveTemporaryPassword(password: string): Promise<string> {
    if (!(await fetchPasswordMethod("")).salt) return password;
    return asSeen((await deriveNewPassword(password)).sent);
}

const asSeen = (secret: string): string => secret.replace("alphorn1", "alphorn1-seen");
