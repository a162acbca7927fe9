/** Which devices of a user are signed by that user's identity. */
import type { AlphornClient } from "../client.ts";
import { Identities } from "../sdk/identities.ts";

export async function verifiedDevices(client: AlphornClient, userId: string): Promise<ReadonlySet<string>> {
    const crypto = client.sdk.getCrypto();
    const confirmed = new Set<string>();
    if (!crypto) return confirmed;
    // By itself, the SDK only knows the identities of people in shared rooms.
    await new Identities(client.sdk).fetch([userId]);
    const devices = (await crypto.getUserDeviceInfo([userId], true)).get(userId);
    for (const id of devices?.keys() ?? []) {
        const status = await crypto.getDeviceVerificationStatus(userId, id);
        if (status?.signedByOwner) confirmed.add(id);
    }
    return confirmed;
}
