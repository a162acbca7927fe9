/** Lets other users encrypt for a new device as early as possible. */
import type { MatrixClient } from "matrix-js-sdk";
import { cryptoOf } from "./internals.ts";
import { logged } from "../../model/failureLog.ts";

const UPLOAD_TIMEOUT_MS = 5_000;

/**
 * Uploads the keys of this device immediately. The SDK would do it after the first sync response, which can take long;
 * until then nobody could encrypt for this device. If the server does not answer, the SDK uploads them later.
 */
export async function uploadDeviceKeys(client: MatrixClient): Promise<void> {
    const { outgoingRequestsManager } = cryptoOf(client);
    const upload = outgoingRequestsManager.doProcessOutgoingRequests().catch(logged("deviceKeyUpload"));
    await Promise.race([upload, new Promise((resolve) => setTimeout(resolve, UPLOAD_TIMEOUT_MS))]);
}
