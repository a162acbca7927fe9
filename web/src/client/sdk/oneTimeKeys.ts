/** The SDK uploads a new one-time key for each that is used. This lets it replace many in one request. */
import type { MatrixClient } from "matrix-js-sdk";
import { cryptoOf } from "./internals.ts";

/** How many keys the crypto machine keeps on the server. */
const STOCK = 50;

export function refillKeysInBatches(client: MatrixClient): void {
    const crypto = cryptoOf(client);
    const receive = crypto.processSyncChanges.bind(crypto);

    crypto.processSyncChanges = (changes) => {
        const left = changes.oneTimeKeysCounts?.signed_curve25519 ?? 0;
        return receive(left >= STOCK / 2 ? { ...changes, oneTimeKeysCounts: { signed_curve25519: STOCK } } : changes);
    };
}
