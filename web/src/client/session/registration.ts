/** Creating an account with an administrator's invitation or a registration token. Does not load the SDK. */
import { Failure, failureOf } from "../failures.ts";
import { proveNewPassword } from "./passwordProof.ts";
import { requestJson, saveSession, ensureFreeSpace, followPolicy, type Session } from "./session.ts";

export interface Invitee {
    userId: string;
    name: string | null;
    passwordMin: number;
    /** The number of devices that accepting the invitation signs out. */
    signsOut: number;
    /** Encrypted messages would be lost permanently. */
    losesHistory: boolean;
}

/** The account to which an invitation belongs. */
export async function fetchInvitation(code: string): Promise<Invitee> {
    const { status, answer } = await requestJson("/_alphorn/v1/invitation", { code });
    if (status !== 200 || typeof answer.user_id !== "string") throw tokenFailure(status, answer);
    return {
        userId: answer.user_id,
        name: typeof answer.display_name === "string" ? answer.display_name : null,
        passwordMin: typeof answer.password_length_min === "number" ? answer.password_length_min : 8,
        signsOut: typeof answer.signs_out_devices === "number" ? answer.signs_out_devices : 0,
        losesHistory: answer.loses_history === true,
    };
}

export async function acceptInvitation(
    { code, userId }: { code: string; userId: string },
    password: string,
    deviceName: string,
    shared: boolean,
): Promise<Session> {
    await ensureFreeSpace();
    const { sent, credentials } = await proveNewPassword(password, [userId]);
    const { status, answer } = await requestJson("/_alphorn/v1/invitation/accept", {
        code,
        password: sent,
        initial_device_display_name: deviceName,
    });
    await followPolicy(answer, { shared, deviceName, user: userId, credentials });
    if (status !== 200) throw tokenFailure(status, answer);
    return saveSession(answer, { shared, credentials });
}

export async function isTokenValid(token: string): Promise<boolean> {
    const { status, answer } = await requestJson(
        `/_matrix/client/v1/register/m.login.registration_token/validity?token=${encodeURIComponent(token)}`,
    );
    if (status !== 200) throw failureOf(answer.errcode, answer.retry_after_ms);
    return answer.valid === true;
}

export interface NewAccount {
    user: string;
    password: string;
    token: string;
    deviceName: string;
    shared: boolean;
}

interface AuthFlows {
    session?: unknown;
    flows?: { stages?: unknown[] }[];
    completed?: unknown[];
}

const SUPPORTED_STAGES = ["m.login.registration_token", "m.login.dummy"];

/** Registers an account, with all stages that the server requires. */
export async function register({ user, password, token, deviceName, shared }: NewAccount): Promise<Session> {
    const { sent, credentials } = await proveNewPassword(password, [user]);
    const body = { username: user, password: sent, initial_device_display_name: deviceName };
    let auth: Record<string, unknown> | undefined;
    await ensureFreeSpace();
    for (let tries = 0; tries < 4; tries++) {
        const { status, answer } = await requestJson("/_matrix/client/v3/register", auth ? { ...body, auth } : body);
        if (status === 200) return saveSession(answer, { shared, credentials });
        const { flows, completed = [], session } = answer as AuthFlows;
        if (status !== 401 || !Array.isArray(flows)) throw failureOf(answer.errcode, answer.retry_after_ms);
        // The only stage that can fail is the token.
        if (auth && answer.errcode) throw new Failure("wrong-token");
        const flow = flows.find(({ stages = [] }) => stages.every((stage) => SUPPORTED_STAGES.includes(String(stage))));
        const next = flow?.stages?.find((stage) => !completed.includes(stage));
        if (!next) throw new Failure("forbidden");
        auth = next === "m.login.dummy" ? { type: next, session } : { type: next, token, session };
    }
    throw new Failure("unknown");
}

function tokenFailure(status: number, { errcode, retry_after_ms: wait }: Record<string, unknown>): Failure {
    if (status === 404 || errcode === "M_FORBIDDEN" || errcode === "M_NOT_FOUND") return new Failure("wrong-token");
    return failureOf(errcode, wait);
}
