/** Failures that can be shown: each kind has a text in `src/i18n/errors.*.json`. */

export type FailureKind =
    | "offline"
    | "wrong-password"
    | "password-not-allowed"
    | "password-expired"
    | "password-stopped"
    | "last-administrator"
    | "provisioned"
    | "cannot-call"
    | "two-calls"
    | "call-no-server"
    | "call-overload"
    | "call-full"
    | "call-socket"
    | "call-media"
    | "logon-restricted"
    | "directory-unavailable"
    | "directory-disabled"
    | "bad-phone"
    | "wrong-network"
    | "locked-account"
    | "suspended-account"
    | "too-many"
    | "forbidden"
    | "closed-room"
    | "not-member"
    | "server-not-allowed"
    | "server-unreachable"
    | "server-refused"
    | "missing-label"
    | "class-rule"
    | "calls-forbidden"
    | "invite-blocked"
    | "policy-server"
    | "moved"
    | "move-not-offered"
    | "move-exists"
    | "move-administrator"
    | "move-blocked"
    | "not-found"
    | "too-large"
    | "no-space"
    | "not-picture"
    | "name-taken"
    | "bad-name"
    | "weak-password"
    | "same-password"
    | "replacement-unfinished"
    | "signed-out"
    | "wrong-key"
    | "wrong-token"
    | "address-taken"
    | "address-unknown"
    | "address-denied"
    | "address-unconfirmed"
    | "given-up"
    | "storage"
    | "unknown";

export class Failure extends Error {
    constructor(
        readonly kind: FailureKind,
        /** How long to wait, for "too-many". */
        readonly waitSeconds: number | null = null,
    ) {
        super(kind);
    }
}

const KIND_BY_ERRCODE: Record<string, FailureKind> = {
    M_FORBIDDEN: "forbidden",
    M_USER_DEACTIVATED: "locked-account",
    M_USER_LOCKED: "locked-account",
    M_USER_SUSPENDED: "suspended-account",
    M_LIMIT_EXCEEDED: "too-many",
    M_INVITE_BLOCKED: "invite-blocked",
    M_NOT_FOUND: "not-found",
    M_TOO_LARGE: "too-large",
    M_USER_IN_USE: "name-taken",
    M_ROOM_IN_USE: "name-taken",
    "IO.ALPHORN.NAME_IN_USE": "name-taken",
    M_INVALID_USERNAME: "bad-name",
    M_WEAK_PASSWORD: "weak-password",
    M_THREEPID_IN_USE: "address-taken",
    M_THREEPID_DENIED: "address-denied",
    M_THREEPID_AUTH_FAILED: "address-unconfirmed",
    M_UNKNOWN_TOKEN: "signed-out",
    M_MISSING_TOKEN: "signed-out",
};

/** The reasons with which the server says that another server is the cause. */
const KIND_BY_REMOTE_REASON = new Map<unknown, FailureKind>([
    ["server_not_allowed", "server-not-allowed"],
    ["server_unreachable", "server-unreachable"],
    ["server_refused", "server-refused"],
    ["policy_server_unreachable", "policy-server"],
]);

const KIND_BY_MOVE_REASON = new Map<unknown, FailureKind>([
    ["not_offered", "move-not-offered"],
    ["move_exists", "move-exists"],
    ["administrator", "move-administrator"],
    ["invites_blocked", "move-blocked"],
]);

/** The password was correct, but the account has moved to another site. */
export class MovedFailure extends Failure {
    constructor(readonly home: { id: string; url: string | null }) {
        super("moved");
    }
}

/** Returns true if another server is the cause. */
export function isRemoteFailure(error: unknown): boolean {
    return [...KIND_BY_REMOTE_REASON.values()].includes(toFailure(error).kind);
}

interface ErrorBody {
    errcode?: unknown;
    retry_after_ms?: unknown;
    /** Alphorn's addition to `M_FORBIDDEN`: the specification has no error code for closed rooms. */
    "io.alphorn.reason"?: unknown;
    /** The label of a room's residency that a site lacks. */
    "io.alphorn.missing_label"?: unknown;
    /** The name of the class that does not allow something. */
    "io.alphorn.class"?: unknown;
    "io.alphorn.calls_forbidden"?: unknown;
}

export function failureOf(errcode: unknown, retryAfterMs?: unknown, reason?: unknown): Failure {
    const kind = (typeof errcode === "string" && KIND_BY_ERRCODE[errcode]) || "unknown";
    const remote = KIND_BY_REMOTE_REASON.get(reason);
    if (remote && (kind === "forbidden" || kind === "unknown")) return new Failure(remote);
    const ofMove = KIND_BY_MOVE_REASON.get(reason);
    if (kind === "forbidden" && ofMove) return new Failure(ofMove);
    if (kind === "forbidden" && reason === "room_closed") return new Failure("closed-room");
    if (kind === "forbidden" && reason === "network") return new Failure("wrong-network");
    if (kind === "forbidden" && reason === "password_not_allowed") return new Failure("password-not-allowed");
    if (kind === "forbidden" && reason === "password_expired") return new Failure("password-expired");
    if (kind === "forbidden" && reason === "password_stopped") return new Failure("password-stopped");
    if (kind === "forbidden" && reason === "last_administrator") return new Failure("last-administrator");
    if (kind === "forbidden" && reason === "provisioned") return new Failure("provisioned");
    if (kind === "forbidden" && reason === "logon_restricted") return new Failure("logon-restricted");
    if (reason === "directory_unavailable") return new Failure("directory-unavailable");
    if (reason === "directory_disabled") return new Failure("directory-disabled");
    if (reason === "invalid_phone") return new Failure("bad-phone");
    return new Failure(kind, typeof retryAfterMs === "number" ? Math.ceil(retryAfterMs / 1000) : null);
}

/**
 * How browsers word a mistake in the code. A lost connection is a TypeError too, but its wording can come from the
 * operating system, in any language. So the mistakes are listed: in doubt, a request is tried again.
 */
const BUG_MESSAGES = [
    /\b(undefined|null|constructor|iterable|BigInt|read-?only|private (field|member))\b/,
    /is not an? (function|object|valid URL)|Invalid URL|(circular|cyclic) (structure|object)|empty array/,
    /^(Cannot|can't) (read|set|access property|assign|convert|define|destructure|add property)/,
    /^(Failed to (execute|construct)|Illegal invocation|Type error)|\bArgument \d/,
];

const isBug = (error: unknown): boolean => BUG_MESSAGES.some((wording) => wording.test((error as Error).message ?? ""));

/** Converts any thrown value. Errors of the SDK have an `errcode`. */
export function toFailure(error: unknown): Failure {
    if (error instanceof Failure) return error;
    const { errcode, data, name, httpStatus } = (error ?? {}) as {
        errcode?: unknown;
        data?: ErrorBody;
        name?: string;
        httpStatus?: number;
    };
    if (data?.["io.alphorn.missing_label"]) return new Failure("missing-label");
    if (data?.["io.alphorn.calls_forbidden"]) return new Failure("calls-forbidden");
    if (data?.["io.alphorn.class"]) return new Failure("class-rule");
    if (errcode) return failureOf(errcode, data?.retry_after_ms, data?.["io.alphorn.reason"]);
    if (name === "TypeError") return new Failure(isBug(error) ? "unknown" : "offline");
    if (name === "ConnectionError" || name === "AbortError") return new Failure("offline");
    if (httpStatus === 502 || httpStatus === 503 || httpStatus === 504) return new Failure("offline");
    if (name === "QuotaExceededError") return new Failure("storage");
    return new Failure("unknown");
}

/** Returns true if the server has refused the request permanently, so that a retry is useless. */
export function isRefusal(error: unknown): boolean {
    const { errcode, httpStatus } = (error ?? {}) as { errcode?: unknown; httpStatus?: number };
    // Automatic retries would hide that nobody can write in the room.
    if (toFailure(error).kind === "policy-server") return true;
    if (error instanceof Failure) return !["offline", "server-unreachable", "too-many", "unknown"].includes(error.kind);
    if (typeof httpStatus !== "number") return false;
    return (
        httpStatus >= 400 && httpStatus < 500 && httpStatus !== 429 && httpStatus !== 408 && typeof errcode === "string"
    );
}
