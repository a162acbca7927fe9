/** Passwords for other programs. They sign in, and unlock nothing. */
import { Method, type MatrixClient } from "matrix-js-sdk";
import { apiPath, request } from "../request.ts";
import type { Reauthentication } from "./reauthentication.ts";
import { SIGN_IN_API } from "./signInOptions.ts";

export interface AppPassword {
    id: string;
    name: string;
}

export async function listAppPasswords(sdk: MatrixClient): Promise<AppPassword[]> {
    return (
        await request<{ app_passwords: AppPassword[] }>(sdk, "GET", "/app-passwords", undefined, undefined, SIGN_IN_API)
    ).app_passwords;
}

export async function createAppPassword(
    sdk: MatrixClient,
    reauthentication: Reauthentication,
    name: string,
): Promise<string> {
    const create = (auth: unknown) =>
        sdk.http.authedRequest<{ password: string }>(
            Method.Post,
            "/app-passwords",
            undefined,
            { name, auth },
            { prefix: SIGN_IN_API },
        );
    return (await reauthentication.run(create)).password;
}

export async function removeAppPassword(sdk: MatrixClient, id: string): Promise<void> {
    await request(sdk, "DELETE", apiPath`/app-passwords/${id}`, undefined, undefined, SIGN_IN_API);
}
