/** Verification of devices and users, one at a time, started by this client or by the other side. */
import type { MatrixClient } from "matrix-js-sdk";
import {
    CryptoEvent,
    VerificationPhase,
    VerificationRequestEvent,
    VerifierEvent,
    type CryptoApi,
    type ShowQrCodeCallbacks,
    type ShowSasCallbacks,
    type VerificationRequest,
    type Verifier,
} from "matrix-js-sdk/lib/crypto-api/index.js";
import { cleanName, localpart } from "../../model/names.ts";
import { Store } from "../../model/store.ts";
import { verificationEnd, type VerificationStep, type VerificationView } from "../../model/verification.ts";
import { Failure, toFailure } from "../failures.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

const SAS = "m.sas.v1";
const SHOWS_CODE = "m.qr_code.show.v1";
const SCANS_CODE = "m.qr_code.scan.v1";

export class Verifications extends Store<VerificationView | null> {
    #request: VerificationRequest | null = null;
    readonly #queue: VerificationRequest[] = [];
    #verifier: Verifier | null = null;
    #sas: ShowSasCallbacks | null = null;
    #scanned: ShowQrCodeCallbacks | null = null;
    #confirmed = false;
    #mismatched = false;
    /** The user is not asked for a method. */
    #startsSas = false;
    #code: { for: string; bytes: Uint8Array | null } | null = null;

    constructor(
        private readonly client: MatrixClient,
        /** Finds or creates the direct chat with a user. */
        private readonly openDirect: (userId: string) => Promise<string>,
        private readonly onOwnDeviceVerified: (deviceId: string | undefined) => void,
    ) {
        super(null);
    }

    start(): void {
        this.client.on(CryptoEvent.VerificationRequestReceived, (request) => {
            if (this.#request?.pending) return void this.#queue.push(request);
            this.#setRequest(request);
            if (request.isSelfVerification) this.#acceptIfLocked(request).catch(logged("verifications"));
        });
    }

    /** Asks all other devices of this user, or only one. */
    async requestOwnDevice(deviceId?: string): Promise<void> {
        const crypto = this.#crypto();
        const me = this.client.getSafeUserId();
        await this.#start(() =>
            deviceId ? crypto.requestDeviceVerification(me, deviceId) : crypto.requestOwnUserVerification(),
        );
    }

    /** Lets a new device of this user read the history, after both have shown the same emoji. */
    async unlockOwnDevice(deviceId: string): Promise<void> {
        await this.requestOwnDevice(deviceId);
        this.#startsSas = true;
        this.#onChange();
    }

    async requestUser(userId: string): Promise<void> {
        await this.#start(async () => {
            const room = await this.openDirect(userId);
            await this.client.getRoom(room)?.loadMembersIfNeeded();
            return this.#crypto().requestVerificationDM(userId, room);
        });
    }

    async accept(): Promise<void> {
        await this.#attempt(() => this.#request?.accept());
    }

    async startSas(): Promise<void> {
        await this.#attempt(() => this.#request?.startVerification(SAS));
    }

    /** Returns false if the code does not belong to this verification. */
    async submitScannedCode(bytes: Uint8Array): Promise<boolean> {
        try {
            await this.#request?.scanQRCode(new Uint8ClampedArray(bytes));
            return true;
        } catch (error) {
            logFailure("not the code of this verification", error);
            return false;
        }
    }

    async confirmMatch(): Promise<void> {
        this.#confirmed = true;
        this.#update();
        await this.#attempt(() => (this.#scanned ? this.#scanned.confirm() : this.#sas?.confirm()));
    }

    reportMismatch(): void {
        this.#mismatched = true;
        if (this.#sas) this.#sas.mismatch();
        else if (this.#scanned) this.#scanned.cancel();
        else void this.#request?.cancel();
    }

    /** Closes the verification, and cancels it if it is not finished. */
    close(): void {
        const request = this.#request;
        this.#clearRequest();
        if (request?.pending) void request.cancel().catch(logged("verifications"));
        const next = this.#queue.shift();
        if (next?.pending) this.#setRequest(next);
    }

    /** The user of a locked device waits for this request, and still has to compare the emoji. */
    async #acceptIfLocked(request: VerificationRequest): Promise<void> {
        const { privateKeysCachedLocally: here } = await this.#crypto().getCrossSigningStatus();
        if (!here.masterKey && this.#request === request) await this.accept();
    }

    async #start(make: () => Promise<VerificationRequest>): Promise<void> {
        try {
            this.close();
            this.#setRequest(await make());
        } catch (error) {
            throw toFailure(error);
        }
    }

    #setRequest(request: VerificationRequest): void {
        this.#clearRequest();
        this.#request = request;
        request.on(VerificationRequestEvent.Change, this.#onChange);
        this.#update();
    }

    #clearRequest(): void {
        this.#request?.off(VerificationRequestEvent.Change, this.#onChange);
        this.#request = null;
        this.#verifier = null;
        this.#sas = null;
        this.#scanned = null;
        this.#confirmed = false;
        this.#mismatched = false;
        this.#startsSas = false;
        this.#code = null;
        this.set(null);
    }

    readonly #onChange = (): void => {
        const request = this.#request;
        if (!request) return;
        if (request.phase === VerificationPhase.Ready && this.#startsSas) {
            this.#startsSas = false;
            this.#code = { for: request.transactionId ?? "", bytes: null };
            this.startSas().catch(logged("verifications"));
        }
        if (request.phase === VerificationPhase.Ready && !this.#code) void this.#generateCode(request);
        const { verifier } = request;
        if (verifier && verifier !== this.#verifier) this.#setVerifier(verifier);
        const { step: before, device } = this.getSnapshot() ?? {};
        this.#update();
        if (this.getSnapshot()?.step === "done" && before !== "done" && this.getSnapshot()?.own)
            this.onOwnDeviceVerified(device?.id);
    };

    #setVerifier(verifier: Verifier): void {
        this.#verifier = verifier;
        const sas = (shown: ShowSasCallbacks | null): void => {
            this.#sas = shown;
            this.#update();
        };
        const scanned = (shown: ShowQrCodeCallbacks | null): void => {
            this.#scanned = shown;
            this.#update();
        };
        verifier.on(VerifierEvent.ShowSas, sas);
        verifier.on(VerifierEvent.ShowReciprocateQr, scanned);
        verifier.on(VerifierEvent.Cancel, () => this.#update());
        this.#sas = verifier.getShowSasCallbacks();
        this.#scanned = verifier.getReciprocateQrCodeCallbacks();
        verifier.verify().then(this.#onChange, this.#onChange);
    }

    async #generateCode(request: VerificationRequest): Promise<void> {
        this.#code = { for: request.transactionId ?? "", bytes: null };
        if (!request.otherPartySupportsMethod(SCANS_CODE)) return;
        try {
            const bytes = await request.generateQRCode();
            if (this.#request !== request || !bytes) return;
            this.#code = { for: request.transactionId ?? "", bytes: Uint8Array.from(bytes) };
            this.#update();
        } catch (error) {
            logFailure("no code to show", error);
        }
    }

    #step(request: VerificationRequest): VerificationStep {
        switch (request.phase) {
            case VerificationPhase.Unsent:
            case VerificationPhase.Requested:
                return request.initiatedByMe || request.accepting ? "waiting" : "asked";
            case VerificationPhase.Ready:
                return "choose";
            case VerificationPhase.Started:
                if (this.#sas) return this.#confirmed ? "agreed" : "pictures";
                if (this.#scanned) return this.#confirmed ? "agreed" : "scanned";
                return "starting";
            case VerificationPhase.Done:
                return "done";
            default:
                return "ended";
        }
    }

    #update(): void {
        const request = this.#request;
        if (!request) return;
        const step = this.#step(request);
        const userId = request.otherUserId;
        const own = request.isSelfVerification;
        const { emoji = [], decimal } = this.#sas?.sas ?? {};
        const pending = step === "choose" || step === "starting";
        this.set({
            id: request.transactionId ?? "",
            own,
            person: { id: userId, name: cleanName(this.client.getUser(userId)?.displayName, localpart(userId)) },
            device:
                own && request.otherDeviceId
                    ? { id: request.otherDeviceId, name: this.#deviceName(request.otherDeviceId) }
                    : null,
            mine: request.initiatedByMe,
            step,
            pictures: emoji.map(([symbol]) => symbol),
            numbers: decimal ? [...decimal] : [],
            code: pending ? (this.#code?.bytes ?? null) : null,
            mayScan: pending && request.otherPartySupportsMethod(SHOWS_CODE),
            end: step !== "ended" ? null : this.#mismatched ? "differ" : verificationEnd(request.cancellationCode),
        });
        if (own && request.otherDeviceId) void this.#loadDeviceName(request.otherDeviceId);
    }

    readonly #deviceNames = new Map<string, string>();

    #deviceName(id: string): string {
        return this.#deviceNames.get(id) ?? id;
    }

    async #loadDeviceName(id: string): Promise<void> {
        if (this.#deviceNames.has(id)) return;
        const me = this.client.getSafeUserId();
        const devices = await this.#crypto().getUserDeviceInfo([me]).catch(logged("verifications", null));
        this.#deviceNames.set(id, cleanName(devices?.get(me)?.get(id)?.displayName, id));
        this.#update();
    }

    async #attempt(act: () => unknown): Promise<void> {
        try {
            await act();
        } catch (error) {
            logFailure("the verification did not go on", error);
            if (toFailure(error).kind === "offline") throw toFailure(error);
            this.#update();
        }
    }

    #crypto(): CryptoApi {
        const crypto = this.client.getCrypto();
        if (!crypto) throw new Failure("unknown");
        return crypto;
    }
}
