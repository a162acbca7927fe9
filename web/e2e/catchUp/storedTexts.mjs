// Reads all that a browser stores for an origin, without knowing what the client keeps where.
//
// Each record is taken apart into strings, bytes and keys. Bytes are read as they are, and also decrypted with every key,
// and every nonce of their record. AES-GCM is a stream cipher: encrypting a ciphertext again with its key and nonce gives
// the plaintext, whatever the additional data was. A wrong key or nonce gives noise.

/**
 * Runs in the page. `cached` has the addresses that the browser's HTTP cache may hold.
 * @param {{ cached: string[], token?: string }} options
 * @returns {Promise<{ place: string, text: string }[]>}
 */
export async function storedTexts({ cached, token }) {
    const NONCE_BYTES = 12;
    const keys = new Set(globalThis.keysInUse);
    const records = [];

    const done = (request) =>
        new Promise((resolve, reject) => {
            request.onsuccess = () => resolve(request.result);
            request.onerror = () => reject(request.error);
        });

    async function takeApart(value, parts) {
        if (typeof value === "string") parts.strings.push(value);
        else if (value instanceof CryptoKey) keys.add(value);
        else if (value instanceof ArrayBuffer) parts.buffers.push(new Uint8Array(value));
        else if (ArrayBuffer.isView(value))
            parts.buffers.push(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
        else if (value instanceof Blob) await takeApart([value.name, await value.arrayBuffer()], parts);
        else if (value?.[Symbol.iterator]) for (const item of value) await takeApart(item, parts);
        else if (value && typeof value === "object") await takeApart(Object.entries(value), parts);
    }

    async function add(place, value) {
        const parts = { place, strings: [], buffers: [] };
        await takeApart(value, parts);
        records.push(parts);
    }

    async function readDatabase(name) {
        const request = indexedDB.open(name);
        // The client has deleted it since it was listed.
        request.onupgradeneeded = () => request.transaction.abort();
        const database = await done(request);
        database.onversionchange = () => database.close();

        const reads = [...database.objectStoreNames].map((store) => {
            const rows = database.transaction(store).objectStore(store);
            return Promise.all([store, done(rows.getAllKeys()), done(rows.getAll())]);
        });
        database.close();

        for (const [store, names, values] of await Promise.all(reads))
            for (const [index, value] of values.entries())
                await add(`IndexedDB ${name}/${store}`, [names[index], value]);
    }

    async function readCache(name) {
        const cache = await caches.open(name);

        for (const request of await cache.keys()) {
            // The files of the program are large, and their names are the hashes of their contents.
            const response = new URL(request.url).pathname.startsWith("/assets/") ? null : await cache.match(request);
            await add(`Cache Storage ${name}`, [request.url, response?.headers, await response?.blob()]);
        }
    }

    async function readFolder(folder) {
        for await (const [name, entry] of folder) {
            await add("origin private file system", [name, await entry.getFile?.()]);
            if (entry.kind === "directory") await readFolder(entry);
        }
    }

    async function readHttpCache(path) {
        const options = { cache: "only-if-cached", mode: "same-origin", headers: { Authorization: `Bearer ${token}` } };
        const response = await fetch(path, options).catch(() => null);
        const endpoint = path.split(/[?!$%@]|localhost/)[0];

        if (response) await add(`HTTP cache ${endpoint}`, await response.blob());
    }

    /** One character for each byte. Without the zeros, UTF-16 is readable too. */
    function asText(bytes) {
        let text = "";
        for (const byte of bytes) text += String.fromCharCode(byte);

        return `${text}\n${text.replaceAll("\0", "")}`;
    }

    async function* decrypted(buffers) {
        const nonces = buffers.filter(({ length }) => length === NONCE_BYTES);
        const usable = [...keys].filter((key) => key.algorithm.name === "AES-GCM" && key.usages.includes("encrypt"));

        for (const bytes of buffers.filter(({ length }) => length > NONCE_BYTES)) {
            const withNonceInFront = [bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES)];
            for (const [iv, sealed] of nonces.length > 0 ? nonces.map((nonce) => [nonce, bytes]) : [withNonceInFront])
                for (const key of usable)
                    yield new Uint8Array(await crypto.subtle.encrypt({ name: "AES-GCM", iv }, key, sealed));
        }
    }

    for (const { name } of await indexedDB.databases()) await readDatabase(name);
    for (const name of await caches.keys()) await readCache(name);
    await readFolder(await navigator.storage.getDirectory());
    await Promise.all(cached.map(readHttpCache));
    await add("local storage", { ...localStorage });
    await add("session storage", { ...sessionStorage });
    await add("cookies", document.cookie);
    await add("history", [history.state, navigation.entries().map(({ url }) => url)]);

    const texts = [];
    for (const { place, strings, buffers } of records) {
        texts.push({ place, text: [...strings, ...buffers.map(asText)].join("\n") });
        for await (const bytes of decrypted(buffers)) texts.push({ place: `${place}, decrypted`, text: asText(bytes) });
    }

    return texts;
}
