/** The validation of e-mail addresses, and resetting a password with one. Does not load the SDK. */
import { Failure, failureOf } from "../failures.ts";
import { proveNewPassword } from "./passwordProof.ts";
import { requestJson } from "./session.ts";

/** Names a validation whose link was sent by e-mail. */
export interface Validation {
    sid: string;
    client_secret: string;
}

/** The body of a request for a link. The secret keeps others from using the validation. */
export function tokenRequest(email: string): { email: string; client_secret: string; send_attempt: number } {
    return {
        email: email.trim(),
        client_secret: crypto.getRandomValues(new Uint32Array(4)).join("-"),
        send_attempt: 1,
    };
}

export async function requestPasswordReset(email: string): Promise<Validation> {
    const body = tokenRequest(email);
    const { status, answer } = await requestJson("/_matrix/client/v3/account/password/email/requestToken", body);
    if (status !== 200) throw failureOf(answer.errcode, answer.retry_after_ms);
    return { sid: String(answer.sid), client_secret: body.client_secret };
}

/** Other devices stay signed in unless `signOut` is set, because they may have the only keys of encrypted messages. */
export async function resetPassword(validation: Validation, password: string, signOut: boolean): Promise<void> {
    const { status, answer } = await requestJson("/_matrix/client/v3/account/password", {
        new_password: (await proveNewPassword(password, [])).sent,
        logout_devices: signOut,
        auth: { type: "m.login.email.identity", threepid_creds: validation },
    });
    if (answer.errcode === "M_THREEPID_NOT_FOUND") throw new Failure("address-unknown");
    if (status === 401) throw new Failure("address-unconfirmed");
    if (status !== 200) throw failureOf(answer.errcode, answer.retry_after_ms);
}
