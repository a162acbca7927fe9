/**
 * Turns a typed password into what is sent in its place. Every request with a password comes through here. The password
 * itself is sent only after the page has said so. Does not load the SDK.
 */
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import { WritableStore } from "../../model/store.ts";
import { Failure, failureOf } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import { digestOf, type UnlockCredentials } from "./credentials.ts";
import { newSalt, signInSecret } from "./derivation.ts";
import { SIGN_IN_API } from "./signInOptions.ts";
import { logged } from "../../model/failureLog.ts";

/** The time to read the notice, and to object. */
const NOTICE_MS = 2_000;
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

/** A password field shows this, and sets `shownAt`. Clearing it cancels the sending. */
export const sendingNotice = new WritableStore<{ reason: SendingReason; shownAt?: number; isWaiting?: boolean } | null>(
    null,
);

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

export function announce(reason: SendingReason | null): void {
    if (reason !== sendingNotice.getSnapshot()?.reason) sendingNotice.set(reason && { reason });
}

async function warn(reason: SendingReason): Promise<void> {
    announce(reason);
    const shownAt = sendingNotice.getSnapshot()?.shownAt;
    sendingNotice.set({ reason, shownAt, isWaiting: true });
    await new Promise((resolve) => setTimeout(resolve, shownAt ? shownAt + NOTICE_MS - performance.now() : NOTICE_MS));
    const notice = sendingNotice.getSnapshot();
    if (!notice?.shownAt || !notice.isWaiting) throw new Failure("given-up");
    sendingNotice.set({ ...notice, isWaiting: false });
}

/** The caller has shown the notice for `method.reason` while the password was typed. */
export async function proveAnnounced(
    password: string,
    { salt, reason }: PasswordMethod,
    digesting = digestOf(password),
): Promise<PasswordProof> {
    const digest = await digesting;
    const credentials = { password: { digest, chosen: false, salt: salt ?? undefined } };
    if (!salt) return { sent: password, credentials };
    return { sent: reason ? `$alphorn1-move$${salt}$${password}` : await signInSecret(digest, salt), credentials };
}

export async function provePassword(user: string, password: string): Promise<PasswordProof> {
    const digesting = digestOf(password);
    const method = await fetchPasswordMethod(user);
    if (method.reason) await warn(method.reason);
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
    await warn("older-account");
    return { sent: password, credentials: { password: { digest: await digestOf(password), chosen: true } } };
}

/** A password that an administrator passes on counts as seen. */
export async function proveTemporaryPassword(password: string): Promise<string> {
    if (!(await fetchPasswordMethod("")).salt) return password;
    return (await deriveNewPassword(password)).sent.replace("alphorn1", "alphorn1-seen");
}
