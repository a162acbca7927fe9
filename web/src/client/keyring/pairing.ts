/**
 * Passes the master key from a phone to the device whose QR code it has scanned. The secret of the code authenticates
 * both messages, and Olm encrypts the answer for the one device.
 */
import type { IToDeviceEvent, MatrixClient } from "matrix-js-sdk";
import { KEYRING } from "../session/credentials.ts";
import { privateMasterKey, sendToDevices } from "../sdk/crypto.ts";
import { seal, unseal, type Sealed } from "./locks.ts";
import { cryptoOf } from "../sdk/internals.ts";

const REQUEST = `${KEYRING}.pairing_request`;
const ANSWER = `${KEYRING}.pairing_answer`;
const OFFER_MS = 10 * 60_000;

export class Pairing {
    #offer: { secret: string; until: number; done(deviceId: string): void } | null = null;
    #wait: { secret: string; done(masterKey: string): void } | null = null;

    constructor(private readonly client: MatrixClient) {}

    /** On the phone: resolves with the id of the device when it has received the key. */
    offer(secret: string): Promise<string> {
        return new Promise((done) => {
            this.#offer = { secret, until: Date.now() + OFFER_MS, done };
        });
    }

    /** On the new device: resolves with the master key if the phone answers. */
    async ask(secret: string): Promise<string> {
        const answered = new Promise<string>((done) => {
            this.#wait = { secret, done };
        });
        const { ed25519 } = await cryptoOf(this.client).getOwnDeviceKeys();
        const content = { device_id: this.client.getDeviceId(), proof: await seal(ed25519, secret, "pairing_request") };
        await sendToDevices(this.client, REQUEST, [[this.client.getSafeUserId(), ["*"], content]]);
        return answered;
    }

    async receive({ type, sender, content }: IToDeviceEvent): Promise<void> {
        if (sender !== this.client.getUserId()) return;
        if (type === REQUEST) await this.#answer(String(content.device_id), content.proof as Sealed);
        if (type !== ANSWER || !this.#wait) return;
        const masterKey = await unseal(content.key as Sealed, this.#wait.secret, "pairing_answer");
        if (masterKey) this.#wait.done(masterKey);
    }

    async #answer(deviceId: string, proof: Sealed): Promise<void> {
        const offer = this.#offer;
        const proven = offer && Date.now() < offer.until && (await unseal(proof, offer.secret, "pairing_request"));
        const masterKey = await privateMasterKey(this.client);
        if (!offer || !proven || !masterKey) return;
        const [crypto, userId] = [cryptoOf(this.client), this.client.getSafeUserId()];
        await crypto.userHasCrossSigningKeys(userId, true);
        const device = (await crypto.getUserDeviceInfo([userId])).get(userId)?.get(deviceId);
        if (device?.getFingerprint() !== proven || this.#offer !== offer) return;
        this.#offer = null;
        const key = await seal(masterKey, offer.secret, "pairing_answer");
        await this.client.encryptAndSendToDevice(ANSWER, [{ userId, deviceId }], { key });
        offer.done(deviceId);
    }
}
