/** Lets other users encrypt for a new device as early as possible. */
import type { MatrixClient } from "matrix-js-sdk";

const UPLOAD_TIMEOUT_MS = 5_000;

/** Internals of the SDK's crypto layer. */
interface CryptoInternals {
    outgoingRequestsManager?: { doProcessOutgoingRequests(): Promise<void> };
}

/**
 * Uploads the keys of this device immediately. The SDK would do it after the first sync response, which can take long;
 * until then nobody could encrypt for this device. If the server does not answer, the SDK uploads them later.
 */
export async function uploadDeviceKeys(client: MatrixClient): Promise<void> {
    const { outgoingRequestsManager } = client.getCrypto() as unknown as CryptoInternals;
    const upload = outgoingRequestsManager?.doProcessOutgoingRequests().catch(() => undefined);
    await Promise.race([upload, new Promise((resolve) => setTimeout(resolve, UPLOAD_TIMEOUT_MS))]);
}
