/**
 * Uploads a cross-signing identity that was created on this device, but may not have reached the server. The SDK can
 * only create another one, which the server refuses if the first one did arrive. The crypto library below it can send
 * the same one again.
 */
import type { CryptoApi } from "matrix-js-sdk/lib/crypto-api/index.js";
import { internalsOf, type AuthCallback } from "./internals.ts";

/** Returns true if there was an identity to upload. */
export async function uploadPendingIdentity(crypto: CryptoApi, prove: AuthCallback): Promise<boolean> {
    const { masterKey, selfSigningKey, userSigningKey } = (await crypto.getCrossSigningStatus())
        .privateKeysCachedLocally;
    if (!masterKey || !selfSigningKey || !userSigningKey) return false;
    const { olmMachine, outgoingRequestProcessor } = internalsOf(crypto);
    const requests = await olmMachine.bootstrapCrossSigning(false);
    for (const request of [
        requests.uploadKeysRequest,
        requests.uploadSigningKeysRequest,
        requests.uploadSignaturesRequest,
    ]) {
        if (request) await outgoingRequestProcessor.makeOutgoingRequest(request, prove);
    }
    return true;
}

/** Stores a new identity, and then uploads it. The SDK would store it afterwards, and lose it with the response. */
export async function createIdentity(crypto: CryptoApi, prove: AuthCallback): Promise<void> {
    await internalsOf(crypto).olmMachine.bootstrapCrossSigning(true);
    await uploadPendingIdentity(crypto, prove);
}

/** The SDK's reset, with `replace` as its first step. */
export async function resetEncryptionWith(crypto: CryptoApi, replace: () => Promise<void>): Promise<void> {
    const { crossSigningIdentity } = internalsOf(crypto);
    crossSigningIdentity.resetCrossSigning = replace;

    await crypto.resetEncryption(() => Promise.resolve()).finally(() => delete crossSigningIdentity.resetCrossSigning);
}
