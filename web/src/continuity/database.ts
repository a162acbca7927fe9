/** IndexedDB databases of the platform, opened with `idb`. */

import { type DBSchema, type IDBPDatabase, type IDBPTransaction, type StoreNames, wrap } from "idb";
import { logged } from "../model/failureLog.ts";

export type UpgradeTransaction<S extends DBSchema> = IDBPTransaction<S, StoreNames<S>[], "versionchange">;
type Upgrade<S extends DBSchema> = (database: IDBPDatabase<S>, transaction: UpgradeTransaction<S>) => void;

/** Each of `upgrades` leads to the next version of the database. The first one creates it. */
export async function openDatabase<S extends DBSchema>(
    factory: IDBFactory,
    name: string,
    ...upgrades: Upgrade<S>[]
): Promise<IDBPDatabase<S>> {
    const request = factory.open(name, upgrades.length);
    request.addEventListener("upgradeneeded", ({ oldVersion }) => {
        const transaction = wrap(request.transaction!) as unknown as UpgradeTransaction<S>;
        // The request fails with the same error.
        transaction.done.catch(logged("database"));
        for (const upgrade of upgrades.slice(oldVersion)) upgrade(transaction.db, transaction);
    });
    const database = (await wrap(request)) as unknown as IDBPDatabase<S>;
    // Another tab signs out, or opens a newer version of the database: it must not have to wait for this tab.
    database.addEventListener("versionchange", () => database.close());
    return database;
}

export async function deleteDatabase(factory: IDBFactory, name: string): Promise<void> {
    const request = factory.deleteDatabase(name);
    // Other tabs close the database soon; the browser deletes it then.
    const blocked = new Promise((resolve) => request.addEventListener("blocked", resolve));
    await Promise.race([wrap(request), blocked]);
}

/**
 * Runs `work` in one transaction, and waits until the browser has committed it. With the durability "strict" the data
 * is on the disk then. `work` awaits each of its requests. If one fails, nothing is changed.
 */
export async function runTransaction<
    S extends DBSchema,
    const Names extends StoreNames<S>[],
    Mode extends IDBTransactionMode,
    T,
>(
    database: IDBPDatabase<S>,
    stores: Names,
    mode: Mode,
    work: (transaction: IDBPTransaction<S, Names, Mode>) => Promise<T>,
    durability: IDBTransactionDurability = "default",
): Promise<T> {
    const transaction = database.transaction(stores, mode, { durability });
    // The error of `work` is thrown in its place.
    const done = transaction.done.catch(logged("database"));
    try {
        const result = await work(transaction);
        await transaction.done;
        return result;
    } catch (error) {
        try {
            transaction.abort();
        } catch {
            // It has ended already.
        }
        await done;
        throw transaction.error?.name === "QuotaExceededError" ? transaction.error : error;
    }
}

export function isQuotaError(error: unknown): boolean {
    return error instanceof Error && error.name === "QuotaExceededError";
}
