/**
 * The secure channel of MSC4108. Two devices take turns to write to a rendezvous session on the server. The QR code has the public key of the
 * one that shows it, and two digits tell that one that the right device has scanned it.
 */
import { Ecies, initAsync, QrCodeData, type EstablishedEcies } from "@matrix-org/matrix-sdk-crypto-wasm";
import { logged } from "../../../model/failureLog.ts";
import { Failure } from "../../failures.ts";
import { baseUrl, networkFetch } from "../../network.ts";
import { sleep } from "../../sdk/crypto.ts";

const API = "/_matrix/client/unstable/org.matrix.msc4108/rendezvous";
const INITIATE = "MATRIX_QR_CODE_LOGIN_INITIATE";
const OK = "MATRIX_QR_CODE_LOGIN_OK";
const POLL_MS = 1_000;
/** The server ends a session after five minutes. This is for a server that no longer answers. */
const POLLS_MAX = 300;
const PLAIN_TEXT = { "Content-Type": "text/plain" };

/** The code has expired, somebody else has used it, or the other device has given up. */
export class ChannelEnded extends Error {}

class Rendezvous {
    readonly #address: string;

    constructor(
        url: string,
        private readonly signal: AbortSignal,
        private tag = "",
    ) {
        // Whatever the code says, only this server is asked.
        this.#address = `${baseUrl()}${API}/${encodeURIComponent(url.split("/").pop() ?? "")}`;
    }

    async send(body: string): Promise<void> {
        await this.#request({ method: "PUT", body, headers: { ...PLAIN_TEXT, "If-Match": this.tag } });
    }

    receive(): Promise<string> {
        return this.#request({ headers: this.tag ? { "If-None-Match": this.tag } : {} });
    }

    close(): void {
        networkFetch(this.#address, { method: "DELETE" }).catch(logged("rendezvous"));
    }

    /** Repeats while there is nothing new, or no node answers. */
    async #request(init: RequestInit): Promise<string> {
        for (let polls = 0; polls < POLLS_MAX && !this.signal.aborted; polls++) {
            const response = await networkFetch(this.#address, { ...init, cache: "no-store" }).catch(
                logged("rendezvous", null),
            );
            if (response?.status === 404 || response?.status === 412) break;
            if (response?.ok) {
                this.tag = response.headers.get("ETag") ?? "";
                return response.text();
            }
            await sleep(POLL_MS);
        }
        throw new ChannelEnded();
    }
}

export class Channel {
    private constructor(
        private readonly rendezvous: Rendezvous,
        private readonly cipher: EstablishedEcies,
    ) {}

    /** On the device that is signed in: passes the code to `show`, and waits for the scan. */
    static async offer(show: (code: Uint8Array, origin: string) => void, signal: AbortSignal): Promise<Channel> {
        const response = await networkFetch(baseUrl() + API, { method: "POST", body: "", headers: PLAIN_TEXT });
        if (!response.ok) throw new Failure(response.status === 429 ? "too-many" : "offline");

        const { url } = (await response.json()) as { url: string };
        const rendezvous = new Rendezvous(url, signal, response.headers.get("ETag") ?? "");
        const ecies = new Ecies();
        // The address instead of the server's name, whose discovery may need the Internet.
        const { origin } = new URL(url);
        show(new QrCodeData(ecies.public_key(), url, origin).toBytes(), origin);

        try {
            const { channel: cipher, message } = ecies.establish_inbound_channel(await rendezvous.receive());
            if (message !== INITIATE) throw new ChannelEnded();
            await rendezvous.send(cipher.encrypt(OK));
            return new Channel(rendezvous, cipher);
        } catch (error) {
            rendezvous.close();
            throw error;
        }
    }

    /** On the device that has scanned the code. */
    static async join(code: Uint8Array, signal: AbortSignal): Promise<Channel> {
        await initAsync();
        const { publicKey, rendezvousUrl = "" } = QrCodeData.fromBytes(code);
        const rendezvous = new Rendezvous(rendezvousUrl, signal);
        if ((await rendezvous.receive()) !== "") throw new ChannelEnded();

        const { channel: cipher, initial_message: first } = new Ecies().establish_outbound_channel(publicKey, INITIATE);
        await rendezvous.send(first);
        if (cipher.decrypt(await rendezvous.receive()) !== OK) throw new ChannelEnded();
        return new Channel(rendezvous, cipher);
    }

    get digits(): string {
        return String(this.cipher.check_code().to_digit()).padStart(2, "0");
    }

    send(type: string, fields: object = {}): Promise<void> {
        return this.rendezvous.send(this.cipher.encrypt(JSON.stringify({ ...fields, type })));
    }

    /** Throws if the next message has another type, such as that of a failure. */
    async expect<Fields>(type: string): Promise<Fields> {
        const message = JSON.parse(this.cipher.decrypt(await this.rendezvous.receive())) as Fields & { type: string };
        if (message.type !== type) throw new ChannelEnded();
        return message;
    }

    close(): void {
        this.rendezvous.close();
    }
}
