/** What people sign for approvals. docs/reference/approval-proofs.md defines the format. */
import { toHex } from "../bytes.ts";
import type { components } from "./api.gen.ts";

export type Schemas = components["schemas"];
export type Jws = Schemas["Jws"];
export type Content = Schemas["Content"];

/** The id of the document that lists the key officers. */
export const OFFICERS = "officers";

export interface Identity {
    user_id: string;
    key: string;
}

export interface OfficerList {
    version: number;
    officers: Identity[];
    auditors: string[];
}

export interface Policy {
    id: string;
    version: number;
    name: string;
    groups: { name: string; needed: number; members: string[] }[];
    in_sequence: boolean;
    lifetime_seconds: number;
    requesters: string[];
    systems: { id: string; token_sha256: string }[];
    keys: Jws[];
    /** Only in an everyday approval. */
    unconfirmed_keys?: Identity[];
}

export const EVERYDAY_APPROVERS_MAX = 10;

/** Whether a policy or request belongs to an everyday approval, which no key officer has vouched for. */
export const isEveryday = (id: string): boolean => id.startsWith("~");

/** All approvers have to approve, within a week. */
export function everydayPolicy(requester: Identity, approvers: Identity[]): Policy {
    return {
        id: `~${randomHex(8)}`,
        version: 1,
        name: "Everyday approval",
        groups: [{ name: "Colleagues", needed: approvers.length, members: approvers.map(({ user_id }) => user_id) }],
        in_sequence: false,
        lifetime_seconds: 7 * 24 * 3_600,
        requesters: [requester.user_id],
        systems: [],
        keys: [],
        unconfirmed_keys: [...approvers, requester],
    };
}

export interface ApprovalRequest {
    id: string;
    policy_sha256: string;
    text_sha256: string;
    requester: string | null;
    system: string | null;
    created_at: number;
    expires_at: number;
}

export interface Decision {
    request_sha256: string;
    after_sha256: string;
    approves: boolean;
    reason: string;
    signed_at: number;
}

const utf8 = (text: string) => new TextEncoder().encode(text);
const toBase64Url = (bytes: Uint8Array): string =>
    urlSafe(btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join("")));
const fromBase64Url = (text: string) =>
    Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (letter) => letter.charCodeAt(0));

export const urlSafe = (base64: string): string => base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
export const encode = (value: unknown): string => toBase64Url(utf8(JSON.stringify(value)));
export const decode = <T>(encoded: string): T => JSON.parse(new TextDecoder().decode(fromBase64Url(encoded)));
export const randomHex = (bytes: number): string => toHex(crypto.getRandomValues(new Uint8Array(bytes)));
export const signersOf = (jws: Jws): string[] =>
    jws.signatures.map((one) => decode<{ kid: string }>(one.protected).kid);
export const approversOf = (policy: Policy): string[] => policy.groups.flatMap((group) => group.members);

export async function sha256(text: string): Promise<string> {
    return toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", utf8(text))));
}

const INVISIBLE = /(?!\n)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;
export const TEXT_CHARS_MAX = 4_000;

/** Removes the characters that would be signed without being seen. */
export const visibleText = (text: string): string => text.replaceAll("\t", " ").replace(INVISIBLE, "");

/** Returns untrusted content if it has the hash in the request, and all of it can be shown. */
export async function checkedContent(untrusted: unknown, textSha256: string): Promise<Content | null> {
    const { salt, text } = (untrusted ?? {}) as Record<string, unknown>;
    if (typeof salt !== "string" || typeof text !== "string" || !/^[0-9a-f]{64}$/.test(salt)) return null;
    if (!text.trim() || [...text].length > TEXT_CHARS_MAX || visibleText(text) !== text) return null;
    return (await sha256(salt + text)) === textSha256 ? { salt, text } : null;
}

const CLOCK_TOLERANCE_MS = 5 * 60_000;

/** The server's time, but close to that of the device: otherwise a server could get expired requests approved. */
export const signingTime = (serverMs: number, deviceMs: number): number =>
    Math.round(Math.min(Math.max(serverMs, deviceMs - CLOCK_TOLERANCE_MS), deviceMs + CLOCK_TOLERANCE_MS));

const NONCE_BYTES = 12;

async function reasonKey(salt: string): Promise<CryptoKey> {
    const secret = await crypto.subtle.digest("SHA-256", utf8(`alphorn-reason${salt}`));
    return crypto.subtle.importKey("raw", secret, "AES-GCM", false, ["encrypt", "decrypt"]);
}

/** Encrypts the reason for declining, for the people who can read the text. */
export async function encryptReason(reason: string, salt: string): Promise<string> {
    const iv = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
    const encrypted = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, await reasonKey(salt), utf8(reason));
    return toBase64Url(Uint8Array.of(...iv, ...new Uint8Array(encrypted)));
}

export async function decryptReason(encrypted: string, salt: string): Promise<string> {
    const bytes = fromBase64Url(encrypted);
    const algorithm = { name: "AES-GCM", iv: bytes.slice(0, NONCE_BYTES) };
    return new TextDecoder().decode(
        await crypto.subtle.decrypt(algorithm, await reasonKey(salt), bytes.slice(NONCE_BYTES)),
    );
}

/** The approvers who can decide on an open request now. The server checks the same. */
export function turnOf(policy: Policy, requester: string | null, signers: string[]): string[] {
    const incomplete = policy.groups.filter(
        ({ members, needed }) => members.filter((user) => signers.includes(user)).length < needed,
    );
    return (policy.in_sequence ? incomplete.slice(0, 1) : incomplete)
        .flatMap((group) => group.members)
        .filter((user) => user !== requester && !signers.includes(user));
}

/** The payloads of the documents that apply. */
export function currentDocuments({ documents }: Schemas["Setup"]): { list: OfficerList | null; policies: string[] } {
    const active = documents.flatMap(({ id, current, suspended }) =>
        current && !suspended ? [{ id, ...current }] : [],
    );
    const list = active.find(({ id }) => id === OFFICERS);
    return {
        list: list ? decode(list.payload) : null,
        policies: active.filter((one) => one !== list).map(({ payload }) => payload),
    };
}
