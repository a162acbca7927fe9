/** Loads what the SDK would only ask for after the sign-in: the worker of its store, and the cryptography. */
import { initAsync } from "@matrix-org/matrix-sdk-crypto-wasm";
import syncStoreWorker from "./sdk/syncStore.worker.ts?worker&url";

export async function preloadSdk(): Promise<void> {
    // The room list waits for the worker, so it comes before the much larger WebAssembly.
    await (await fetch(syncStoreWorker)).blob();
    await Promise.all([preloadCrypto(), import("./keyring/keyring.ts")]);
}

export const preloadCrypto = (): Promise<unknown> =>
    Promise.all([initAsync(), import("matrix-js-sdk/lib/rust-crypto/index.js")]);
