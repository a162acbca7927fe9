/**
 * Signing in with one scan: a signed-in phone lets this device in (RFC 8628). The QR code also has a secret that the
 * server never sees, with which the phone then passes on the person's keys.
 */
import { pairingUrl } from "../../model/pairing.ts";
import { randomBytes, toBase64Url } from "../bytes.ts";
import { Failure } from "../failures.ts";
import { newDeviceId, postForm, readTokens, scopeOf } from "./oauth.ts";
import { ensureFreeSpace, storeSession, type Session } from "./session.ts";
import { logged } from "../../model/failureLog.ts";

export interface PhoneSignIn {
    /** For people who cannot scan. */
    code: string;
    url: string;
    /** Waits for the phone. Null if the code has expired, or the signal has ended the wait. */
    finish(
        deviceName: (isShared: boolean) => string,
        isShared: () => boolean,
        signal: AbortSignal,
    ): Promise<Session | null>;
}

interface DeviceAuthorization {
    device_code: string;
    user_code: string;
    verification_uri: string;
    verification_uri_complete: string;
    interval: number;
}

export async function requestAuthorization(deviceId: string): Promise<DeviceAuthorization> {
    await ensureFreeSpace();
    const response = await postForm("device", { scope: scopeOf(deviceId) });
    if (!response.ok) throw new Failure(response.status === 429 ? "too-many" : "offline");
    return (await response.json()) as DeviceAuthorization;
}

export async function startPhoneSignIn(): Promise<PhoneSignIn> {
    const request = await requestAuthorization(newDeviceId());
    const pairing = toBase64Url(randomBytes(32));
    return {
        code: request.user_code,
        url: pairingUrl(new URL(request.verification_uri).origin, { code: request.user_code, secret: pairing }),
        async finish(deviceName, isShared, signal) {
            const granted = await pollForTokens(request, () => deviceName(isShared()), signal);
            return granted && storeSession({ ...granted, shared: isShared() }, { pairing });
        },
    };
}

export async function pollForTokens(
    request: DeviceAuthorization,
    deviceName: () => string,
    signal: AbortSignal,
): ReturnType<typeof readTokens> {
    const fields = {
        grant_type: "urn:ietf:params:oauth:grant-type:device_code",
        device_code: request.device_code,
    };
    for (;;) {
        await new Promise((resolve) => setTimeout(resolve, request.interval * 1000));
        if (signal.aborted) return null;
        // The code stays valid while a node fails.
        const response = await postForm("token", { ...fields, "io.alphorn.device_name": deviceName() }).catch(
            logged("phoneSignIn", null),
        );
        if (response?.ok) return readTokens(response);
        if (response?.status !== 400) continue;
        const { error } = (await response.json()) as { error?: string };
        if (error === "expired_token") return null;
        if (error !== "authorization_pending" && error !== "slow_down") throw new Failure("forbidden");
    }
}
