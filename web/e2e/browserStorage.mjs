// Copies what the client stores in a browser into another profile, which can belong to another address.
//
// Playwright's own `storageState` loses the key of the client's vault, because browsers do not export it. So the first
// profile creates that key as an exportable one, and the copy imports it as the client would have created it.

/**
 * @typedef {import("playwright-core").Page} Page
 * @typedef {{ name: string, keyPath: string | string[], unique: boolean, multiEntry: boolean }} Index
 * @typedef {{ name: string, options: IDBObjectStoreParameters, indexes: Index[], rows: [unknown, unknown][] }} Store
 * @typedef {{ local: Record<string, string>, databases: { name: string, version: number, stores: Store[] }[] }} Stored
 */

/** A page of the client's origin in which the client does not run. */
const EMPTY_PAGE = "/icon.svg";

/**
 * Call this before the client starts in a profile that is to be copied.
 * @param {import("playwright-core").BrowserContext} context
 * @returns {Promise<void>}
 */
export async function allowCopies(context) {
    await context.addInitScript(() => {
        const { generateKey } = SubtleCrypto.prototype;
        SubtleCrypto.prototype.generateKey = function (algorithm, _isExportable, usages) {
            return generateKey.call(this, algorithm, true, usages);
        };
    });
}

/**
 * Ends the client in a page, and returns its storage as JSON.
 * @param {Page} page
 * @returns {Promise<string>}
 */
export async function readStorage(page) {
    await page.goto(new URL(EMPTY_PAGE, page.url()).href);
    return page.evaluate(dump);
}

/**
 * @param {Page} page
 * @param {string} origin
 * @param {string} storage
 * @returns {Promise<void>}
 */
export async function writeStorage(page, origin, storage) {
    await page.goto(origin + EMPTY_PAGE);
    await page.evaluate(load, storage);
}

/**
 * Runs in the page.
 * @returns {Promise<string>}
 */
async function dump() {
    const done = (request) =>
        new Promise((resolve, reject) => {
            request.onsuccess = () => resolve(request.result);
            request.onerror = () => reject(request.error);
        });

    // Each object becomes a pair of its type and its content.
    const encode = async (value) => {
        if (value === undefined) return ["undefined"];
        if (value === null || typeof value !== "object") return value;

        const type = value.constructor.name;
        if (type === "Array") return [type, await Promise.all(value.map(encode))];
        if (type === "Object") return [type, await encode(Object.entries(value))];
        if (type === "Map" || type === "Set") return [type, await encode([...value])];
        if (type === "Uint8Array" || type === "ArrayBuffer") return [type, [...new Uint8Array(value)]];
        if (type === "CryptoKey") return [type, await crypto.subtle.exportKey("jwk", value)];
        throw new Error(`a stored ${type} cannot be copied`);
    };

    const describe = async (database, name) => {
        const store = database.transaction(name).objectStore(name);
        const indexes = [...store.indexNames].map((index) => {
            const { keyPath, unique, multiEntry } = store.index(index);
            return { name: index, keyPath, unique, multiEntry };
        });
        const [values, keys] = await Promise.all([done(store.getAll()), done(store.getAllKeys())]);
        const rows = values.map((value, at) => [value, store.keyPath === null ? keys[at] : undefined]);
        return { name, options: { keyPath: store.keyPath, autoIncrement: store.autoIncrement }, indexes, rows };
    };

    const databases = [];
    for (const { name, version } of await indexedDB.databases()) {
        const database = await done(indexedDB.open(name));
        const stores = await Promise.all([...database.objectStoreNames].map((store) => describe(database, store)));
        databases.push({ name, version, stores });
        database.close();
    }
    return JSON.stringify(await encode({ local: { ...localStorage }, databases }));
}

/**
 * Runs in the page.
 * @param {string} storage
 * @returns {Promise<void>}
 */
async function load(storage) {
    const decoders = {
        undefined: () => undefined,
        Array: (items) => Promise.all(items.map(decode)),
        Object: async (entries) => Object.fromEntries(await decode(entries)),
        Map: async (entries) => new Map(await decode(entries)),
        Set: async (items) => new Set(await decode(items)),
        Uint8Array: (bytes) => Uint8Array.from(bytes),
        ArrayBuffer: (bytes) => Uint8Array.from(bytes).buffer,
        CryptoKey: (key) => crypto.subtle.importKey("jwk", key, "AES-GCM", false, key.key_ops),
    };
    const decode = (value) => (Array.isArray(value) ? decoders[value[0]](value[1]) : value);

    const fill = (database, { name, options, indexes, rows }) => {
        const store = database.createObjectStore(name, options);
        for (const index of indexes) store.createIndex(index.name, index.keyPath, index);
        for (const [value, key] of rows) store.put(value, key);
    };

    /** @type {Stored} */
    const { local, databases } = await decode(JSON.parse(storage));
    Object.assign(localStorage, local);

    for (const { name, version, stores } of databases)
        await new Promise((resolve, reject) => {
            const request = indexedDB.open(name, version);
            request.onupgradeneeded = () => {
                for (const store of stores) fill(request.result, store);
            };
            request.onsuccess = () => resolve(request.result.close());
            request.onerror = () => reject(request.error);
        });
}
