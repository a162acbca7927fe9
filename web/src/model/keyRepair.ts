/** The rules by which members pass missing message keys on to each other: docs/decisions/0111. Pure. */
import { isLarge } from "./roomSummary.ts";
import { DAY_MS } from "./time.ts";

/**
 * The field of an encrypted message's content with the id of the room's latest event when it was written. It shows that
 * the message is no copy of one from a time when the requester was not a member.
 */
export const WRITTEN_AFTER = "io.alphorn.after";

/** The event that tells a room who has received the keys of earlier messages. */
export const HISTORY_SHARED = "io.alphorn.keyring.shared";

/** A key that nobody has passed on for this long is called lost. It is still asked for. */
const WAITING_MAX_MS = 7 * DAY_MS;
/** Most gaps in a request and in the account data: both must fit into 64 kB. */
export const GAPS_MAX = 100;

/** The messages of one sender and session that somebody cannot decrypt. */
export interface Gap {
    room: string;
    sender: string;
    session: string;
    /** The id of the first one. */
    event: string;
    /** The indexes of the first and the last one in the session. */
    first: number;
    last: number;
}

/** Why a member has not passed a key on. */
export type Refusal = "unknown-key" | "declined" | "needs-consent";

export interface OwnGap extends Gap {
    count: number;
    /** When it was noticed. */
    since: number;
    /** The messages were sent before this user became a member. */
    beforeJoining?: boolean;
    /** The members who are asked, and what they have answered. */
    helpers?: Record<string, Refusal | null>;
}

export type GapState =
    | { state: "waiting" }
    /** This member has to confirm that the request is genuine. */
    | { state: "consent"; helper: string }
    | { state: "lost"; declined: boolean };

export function gapState({ sender, since, helpers }: OwnGap, me: string, now: number): GapState {
    const answers = Object.entries(helpers ?? {});
    const [asked] = answers.find(([, answer]) => answer === "needs-consent") ?? [];
    if (now - since > WAITING_MAX_MS) return { state: "lost", declined: false };
    if (asked) return { state: "consent", helper: asked };
    // Others may still have the key, but only the author is expected to.
    const expected = answers.filter(([helper]) => sender === me || helper === sender);
    if (!helpers || expected.some(([, answer]) => answer === null)) return { state: "waiting" };
    return { state: "lost", declined: expected.some(([, answer]) => answer === "declined") };
}

export function isGap(value: unknown): value is Gap {
    const gap = (value ?? {}) as Record<keyof Gap, unknown>;
    const isId = (id: unknown): boolean => typeof id === "string" && id.length <= 255;
    return [gap.room, gap.sender, gap.session, gap.event].every(isId) && [gap.first, gap.last].every(Number.isInteger);
}

/** The server's word on a member's right to an event. Undefined if the caller cannot see the event. */
export type Entitlement = "recipient" | "shared_history" | "none" | undefined;

/** What a member knows when somebody asks for the key of a message. */
export interface Case {
    message: Entitlement;
    /** The requester's right to the event that the message names in `WRITTEN_AFTER`. */
    predecessor: Entitlement;
    /** This user has invited the requester, and has shared the room's history with that. */
    isInviter: boolean;
    /** This user has shared the room's history with its members since the requester joined. */
    isWelcomed?: boolean;
    hasClass?: boolean;
    isAuthor: boolean;
    /** The requester is on this server, and has never had another identity. */
    hasFirstIdentity: boolean;
    /** What this user has said about the requester's current identity. */
    consent: boolean | undefined;
}

/** `ask`: whether it is really that person. `welcome`: whether newcomers get the room's history. */
export function decide(facts: Case): "pass" | "ask" | "welcome" | "decline" {
    if (facts.consent === false || !(facts.message === "recipient" || facts.message === "shared_history"))
        return "decline";
    const hasShared = facts.isInviter || facts.isWelcomed;
    if (!facts.consent && !facts.hasFirstIdentity) return "ask";
    if (facts.message === "shared_history" && !hasShared) return "welcome";
    if (facts.consent) return "pass";
    if (facts.predecessor === "recipient" || hasShared) return facts.hasClass ? "welcome" : "pass";
    return facts.isAuthor ? "ask" : "decline";
}

/** Whether the room is told of a passed key. A large one is not for each first sign-in: docs/decisions/0154. */
export function needsNotice(facts: Case, members: number): boolean {
    const wasRecipient = facts.message === "recipient" && facts.predecessor === "recipient";
    const isRoutine = wasRecipient && facts.hasFirstIdentity && !facts.hasClass;

    return !(isRoutine && isLarge(members));
}

/** The account that a notice names. Even readers of announcements can send one, so other text does not count. */
export function recipientOf({ user_id: userId }: Record<string, unknown>): string | null {
    return typeof userId === "string" && /^@[!-9;-~]+:[!-~]+$/.test(userId) ? userId : null;
}
