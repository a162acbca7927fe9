// What the client needs of a browser, in a worker thread of Node. Each thread is one browser with its own storage.
import "fake-indexeddb/auto";
import { serveSyncStore } from "../../src/client/sdk/syncStoreCommands.ts";

function storage() {
    const methods = {
        getItem(name) {
            return Object.hasOwn(this, name) ? this[name] : null;
        },
        setItem(name, value) {
            this[name] = String(value);
        },
        removeItem(name) {
            delete this[name];
        },
    };
    return Object.create(methods);
}

/** The only worker that the client starts without a page is that of the SDK's store. */
class StoreWorker {
    #receive = serveSyncStore((data) => setImmediate(() => this.onmessage?.({ data })));

    postMessage(data) {
        this.#receive(structuredClone(data));
    }

    terminate() {}
}

export function becomeBrowser(url) {
    Promise.withResolvers ??= () => {
        const parts = {};
        parts.promise = new Promise((resolve, reject) => Object.assign(parts, { resolve, reject }));
        return parts;
    };
    const document = Object.assign(new EventTarget(), { documentElement: { dataset: {} }, visibilityState: "visible" });
    Object.defineProperty(globalThis, "navigator", { value: { onLine: true }, configurable: true });
    Object.assign(globalThis, {
        location: new URL(url),
        localStorage: storage(),
        sessionStorage: storage(),
        document,
        Worker: StoreWorker,
        addEventListener() {},
        removeEventListener() {},
    });
}
