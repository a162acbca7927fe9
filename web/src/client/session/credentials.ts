/**
 * What a person has entered to sign in, in the form that unlocks their keys (docs/decisions/0131). It waits in the vault
 * until it was used, because the page may be reloaded first. Does not load the SDK.
 */
import { encode, fromBase64, randomBytes, toBase64, toBase64Url } from "../bytes.ts";
import type { Vault } from "./vault.ts";
import { logged } from "../../model/failureLog.ts";

export interface Passkey {
    id: string;
    /** The result of WebAuthn's PRF extension. */
    secret: string;
}

export interface UnlockCredentials {
    /** `chosen`: the person has made it up on this page, so nobody else knows it. `salt`: that of the account. */
    password?: { digest: string; chosen: boolean; salt?: string };
    passkey?: Passkey;
    /** The secret of the QR code that the person's phone has scanned. */
    pairing?: string;
    /** From the device whose QR code this one has scanned. */
    masterKey?: string;
}

/** The server's sign-in pages use the same names: crates/identity/signin/src/pages/script.js. */
export const KEYRING = "io.alphorn.keyring";
export const PASSKEY_CHANNEL = "alphorn-passkeys";
const DETOUR_ENTRY = "alphorn-credentials";
const PAGE_ENTRY = "alphorn-page-digest";

const VAULT_ENTRY = "credentials";
const SCREEN_ENTRY = "screen-lock";
const DIGEST_ITERATIONS = 100_000;

/** Stretches a password, so that the password itself is never stored. The server normalises it in the same way. */
export async function digestOf(password: string, salt = KEYRING): Promise<string> {
    const key = await crypto.subtle.importKey("raw", encode(password.normalize("NFKC")), "PBKDF2", false, [
        "deriveBits",
    ]);
    const parameters = { name: "PBKDF2", hash: "SHA-512", salt: encode(salt), iterations: DIGEST_ITERATIONS };
    return toBase64(await crypto.subtle.deriveBits(parameters, key, 256));
}

export async function ofPassword(password: string, chosen: boolean): Promise<UnlockCredentials> {
    return { password: { digest: await digestOf(password), chosen } };
}

/** Asks the browser for a passkey's secret. Null if the person cancels, or the passkey cannot derive one. */
export async function askPasskey(
    domain: string | null | undefined,
    ids: readonly string[] = [],
): Promise<Passkey | null> {
    const publicKey: PublicKeyCredentialRequestOptions = {
        challenge: randomBytes(32),
        rpId: domain ?? undefined,
        allowCredentials: ids.map((id) => ({ type: "public-key", id: fromBase64(id) })),
        userVerification: "required",
        extensions: { prf: { eval: { first: encode(KEYRING) } } },
    };
    const used = (await navigator.credentials
        .get({ publicKey })
        .catch(logged("credentials", null))) as PublicKeyCredential | null;
    const secret = used?.getClientExtensionResults().prf?.results?.first;
    return used && secret ? { id: used.id, secret: toBase64Url(new Uint8Array(secret as ArrayBuffer)) } : null;
}

/** Keeps the credentials while the browser visits the server's sign-in pages, which add a passkey. */
export function startDetour(user: string, credentials: UnlockCredentials): void {
    sessionStorage.setItem(DETOUR_ENTRY, JSON.stringify({ user, ...credentials }));
}

/** Returns them once. Somebody else may have finished the sign-in, and must not inherit the password. */
export function endDetour(userId: string | undefined): UnlockCredentials {
    const stored = JSON.parse(sessionStorage.getItem(DETOUR_ENTRY) ?? "{}") as UnlockCredentials & { user?: string };
    sessionStorage.removeItem(DETOUR_ENTRY);
    sessionStorage.removeItem(PAGE_ENTRY);
    const typed = stored.user?.trim().toLowerCase();
    const isSamePerson = userId === typed || userId?.startsWith(`@${typed}:`);
    return { passkey: stored.passkey, password: isSamePerson ? stored.password : undefined };
}

export async function storeCredentials(vault: Vault, credentials: UnlockCredentials): Promise<void> {
    await vault.put(VAULT_ENTRY, credentials);
}

export async function loadCredentials(vault: Vault): Promise<UnlockCredentials> {
    return (await vault.get<UnlockCredentials>(VAULT_ENTRY)) ?? {};
}

/** Recognises the credentials of a shared computer's user, without the server. */
export interface ScreenLock {
    salt: string;
    password?: string;
    passkey?: Passkey;
}

export async function loadScreenLock(vault: Vault): Promise<ScreenLock> {
    return (await vault.get<ScreenLock>(SCREEN_ENTRY)) ?? { salt: toBase64(randomBytes(16)) };
}

/** From now on these credentials open the locked screen. */
export async function extendScreenLock(vault: Vault, { password, passkey }: UnlockCredentials): Promise<void> {
    const lock = await loadScreenLock(vault);
    if (password) lock.password = await digestOf(password.digest, lock.salt);
    if (passkey) lock.passkey = { id: passkey.id, secret: await digestOf(passkey.secret, lock.salt) };
    await vault.put(SCREEN_ENTRY, lock);
}

export async function opensScreenLock(lock: ScreenLock, { password, passkey }: UnlockCredentials): Promise<boolean> {
    if (password) return lock.password === (await digestOf(password.digest, lock.salt));
    return passkey !== undefined && lock.passkey?.secret === (await digestOf(passkey.secret, lock.salt));
}
