/** The cryptography of the review queue: docs/reference/record-formats.md defines the formats. It uses neither the SDK nor the server. */
import {
    Base64EncodedPkMessage,
    Curve25519PublicKey,
    Curve25519SecretKey,
    PkDecryption,
    PkEncryption,
    PkMessage,
} from "@matrix-org/matrix-sdk-crypto-wasm";
import { sha256 } from "../approvals/statements.ts";
import { isSigned } from "../encryption/recovery/sealing.ts";
import type { ArchiveSchemas } from "./api.ts";

/** Why the archiver has selected a message. */
export interface Reasons {
    words: { list: string; phrase: string }[];
    is_sample: boolean;
    is_outside_contact: boolean;
    is_edit: boolean;
    is_unreadable: boolean;
}

interface Envelope {
    public_key: string;
    content: string;
    readers: Record<string, string>;
}

interface Excerpt {
    event_id: string;
    sender: string;
    key: { aes_key: string; aes_iv: string; sha256: string } | null;
    problem: "no_key" | "damaged" | null;
    reasons: Reasons | null;
}

export interface ReviewedEvent {
    type?: unknown;
    state_key?: unknown;
    content?: unknown;
}

/** Why a reviewer sees no content. */
export type Problem =
    | NonNullable<Excerpt["problem"]>
    /** The message has expired, or was purged. */
    | "gone"
    /** It was not encrypted for this reviewer's current key. */
    | "not_for_you"
    /** The server did not deliver what the archiver has signed. */
    | "altered";

export interface OpenedMessage {
    position: number;
    /** As the archiver has signed it. Null if the excerpt could not be opened. */
    sender: string | null;
    time: number | null;
    isDeleted: boolean;
    /** No signature of the archiver covers the content of such a message. */
    isUnencrypted: boolean;
    reasons: Reasons | null;
    event: ReviewedEvent | null;
    problem: Problem | null;
    /** The decrypted note of the item; null if there is none, or it cannot be read. */
    note: string | null;
}

const fromBase64 = (text: string) => Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
const text = (bytes: AllowSharedBufferSource): string => new TextDecoder().decode(bytes);

/** Every verified device of a reviewer derives the same key from the private master key. */
export async function deriveReviewerKey(privateMasterKey: string): Promise<PkDecryption> {
    const secret = await crypto.subtle.importKey("raw", fromBase64(privateMasterKey), "HKDF", false, ["deriveBits"]);
    const info = Uint8Array.from(new TextEncoder().encode("io.alphorn.review.key"));
    const parameters = { name: "HKDF", hash: "SHA-256", salt: new Uint8Array(0), info };
    return keyOf(new Uint8Array(await crypto.subtle.deriveBits(parameters, secret, 256)));
}

const keyOf = (secret: Uint8Array): PkDecryption => PkDecryption.fromKey(Curve25519SecretKey.fromUint8Array(secret));

function decrypt(key: PkDecryption, sealed: string): Uint8Array | null {
    const [ephemeral = "", ciphertext = "", mac = ""] = sealed.split(".");
    try {
        return key.decrypt(PkMessage.fromBase64(new Base64EncodedPkMessage(ciphertext, mac, ephemeral)));
    } catch {
        return null;
    }
}

/** Encrypts a note for everybody who can read a message. Its signature must have been checked. */
export function encryptNote(message: ArchiveSchemas["SealedMessage"], note: string): string {
    const { public_key }: Envelope = JSON.parse(message.excerpt);
    const sealed = PkEncryption.fromKey(new Curve25519PublicKey(public_key)).encryptString(note).toBase64();
    return [sealed.ephemeralKey, sealed.ciphertext, sealed.mac].join(".");
}

async function readEvent(
    { event_id, key, problem }: Excerpt,
    event: ArchiveSchemas["SealedMessage"]["event"],
): Promise<ReviewedEvent | Problem> {
    if (problem) return problem;
    if (!event) return "gone";
    if (event.event_id !== event_id) return "altered";
    if (!key) return event.clear ? JSON.parse(event.clear) : "altered";
    if (!event.ciphertext) return "gone";
    if ((await sha256(event.ciphertext)) !== key.sha256) return "altered";
    const aes = await crypto.subtle.importKey("raw", fromBase64(key.aes_key), "AES-CBC", false, ["decrypt"]);
    const parameters = { name: "AES-CBC", iv: fromBase64(key.aes_iv) };
    return JSON.parse(text(await crypto.subtle.decrypt(parameters, aes, fromBase64(event.ciphertext))));
}

export interface Reader {
    userId: string;
    /** Null on a device that is not verified. */
    key: PkDecryption | null;
    /** The master key of the supervisor; null if it is unknown, or has changed. */
    supervisorKey: string | null;
}

/** Checks and decrypts a message, and the note of its item. */
export async function openMessage(
    reader: Reader,
    { position, excerpt: signed, signature, event }: ArchiveSchemas["SealedMessage"],
    sealedNote = "",
): Promise<OpenedMessage> {
    const time = event?.received_at_ms ?? null;
    const closed = {
        position,
        sender: null,
        time,
        isDeleted: !!event?.is_deleted,
        isUnencrypted: false,
        reasons: null,
        event: null,
        note: null,
    };
    if (!isSigned(reader.supervisorKey ?? "", signature, `alphorn review excerpt\n${signed}`))
        return { ...closed, problem: "altered" };
    const envelope: Envelope = JSON.parse(signed);
    const secret = reader.key && decrypt(reader.key, envelope.readers[reader.userId] ?? "");
    const key = secret && keyOf(secret);
    const content = key && decrypt(key, envelope.content);
    if (!key || !content) return { ...closed, problem: "not_for_you" };
    const excerpt: Excerpt = JSON.parse(text(content));
    const note = sealedNote ? decrypt(key, sealedNote) : null;
    const read = await readEvent(excerpt, event).catch((): Problem => "damaged");
    return {
        ...closed,
        sender: excerpt.sender,
        isUnencrypted: !excerpt.key && typeof read !== "string",
        reasons: excerpt.reasons,
        note: note && text(note),
        ...(typeof read === "string" ? { problem: read } : { problem: null, event: read }),
    };
}
