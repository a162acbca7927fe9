/** A session's entries in the vault: encrypted, never deleted to make room for history, and gone after signing out. */
import { openVault, type Session } from "./session/session.ts";
import type { Vault } from "./session/vault.ts";

export type DeviceStorage = Pick<Vault, "get" | "getBytes" | "put" | "putBytes" | "remove" | "names">;

const PREFIX = "offline ";

const prefixOf = ({ userId, deviceId }: Session): string => `${PREFIX}${userId} ${deviceId} `;

/** A session that the server has ended temporarily leaves its entries behind if somebody else signs in. */
export async function removeOtherSessions(session: Session): Promise<void> {
    const vault = await openVault();

    for (const name of await vault.names())
        if (name.startsWith(PREFIX) && !name.startsWith(prefixOf(session))) await vault.remove(name);
}

export function storageOf(session: Session): DeviceStorage {
    // Opened once, so that a late write cannot reach the vault of the next session.
    const vault = openVault();
    const prefix = prefixOf(session);

    return {
        get: async (name) => (await vault).get(prefix + name),
        getBytes: async (name) => (await vault).getBytes(prefix + name),
        put: async (name, value) => (await vault).put(prefix + name, value),
        putBytes: async (name, bytes) => (await vault).putBytes(prefix + name, bytes),
        remove: async (name) => (await vault).remove(prefix + name),
        names: async () => {
            const all = await (await vault).names();
            return all.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
        },
    };
}

/** Null on a shared computer, which stores no copies of the server's data. */
export const personalStorageOf = (session: Session): DeviceStorage | null =>
    session.shared ? null : storageOf(session);
