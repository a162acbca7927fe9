/** The keyring's account data. */
import type { MatrixClient } from "matrix-js-sdk";
import { toFailure } from "../failures.ts";
import { apiPath, request } from "../request.ts";
import { KEYRING } from "../session/credentials.ts";
import { seal, unseal, type Sealed } from "./locks.ts";
import { logFailure } from "../../model/failureLog.ts";

/** The server leaves account data with the field `encrypted` out of person files. */
export interface Locks<Lock> {
    /** The public key of the identity that they open. */
    master_key?: string;
    /** The person does not want such a lock. */
    declined?: boolean;
    encrypted?: Record<string, Lock>;
}

type Name = "password" | "passkeys" | "secrets" | "consents" | "missing" | "storage_key" | "devices";

function pathOf(client: MatrixClient, type: string): string {
    return apiPath`/user/${client.getSafeUserId()}/account_data/${type}`;
}

/** Asks the server, because the first sync may take long, and another device may just have written. */
export async function readAccountData<T extends object>(client: MatrixClient, type: string): Promise<Partial<T>> {
    return request<T>(client, "GET", pathOf(client, type)).catch((error: unknown) =>
        toFailure(error).kind === "not-found" ? {} : Promise.reject(error),
    );
}

export async function writeAccountData(client: MatrixClient, type: string, content: object): Promise<void> {
    await request(client, "PUT", pathOf(client, type), content);
}

export function read<T extends object>(client: MatrixClient, name: Name): Promise<Partial<T>> {
    return readAccountData<T>(client, `${KEYRING}.${name}`);
}

export function write(client: MatrixClient, name: Name, content: object): Promise<void> {
    return writeAccountData(client, `${KEYRING}.${name}`, content);
}

/** Reads account data that only unlocked devices can read and write. */
export async function readSealed<T>(client: MatrixClient, name: Name, masterKey: string): Promise<T | null> {
    const { encrypted } = await read<Locks<Sealed>>(client, name);
    try {
        return JSON.parse((await unseal(encrypted?.master, masterKey, name)) ?? "null") as T | null;
    } catch (error) {
        logFailure("storage", error);
        return null;
    }
}

export async function writeSealed(client: MatrixClient, name: Name, masterKey: string, value: object): Promise<void> {
    await write(client, name, { encrypted: { master: await seal(JSON.stringify(value), masterKey, name) } });
}
