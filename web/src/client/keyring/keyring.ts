/** Makes every message readable for the person: unlocks this device, collects keys that wait, and repairs missing ones. */
import { ClientEvent, type IToDeviceEvent, type MatrixClient } from "matrix-js-sdk";
import { CryptoEvent } from "matrix-js-sdk/lib/crypto-api/index.js";
import { localpart } from "../../model/names.ts";
import type { Readable } from "../../model/store.ts";
import { Identities } from "../sdk/identities.ts";
import type { KeyringHooks, Security } from "../encryption/security.ts";
import { KEYRING, PASSKEY_CHANNEL, type Passkey, type UnlockCredentials } from "../session/credentials.ts";
import { DehydratedDevice } from "./dehydratedDevice.ts";
import { flushKeyBackup, privateMasterKey, sendToDevices, sleep } from "../sdk/crypto.ts";
import { toFailure } from "../failures.ts";
import { request } from "../request.ts";
import { SIGN_IN_API } from "../session/signInOptions.ts";
import { Job } from "./job.ts";
import { Pairing } from "./pairing.ts";
import { ConsentStore } from "./repair/consents.ts";
import { Invites } from "./repair/invites.ts";
import { KeyRequests } from "./repair/keyRequests.ts";
import { MissingKeys } from "./repair/missingKeys.ts";
import { ANSWER, REQUEST, type KeyAnswer, type KeyRequest } from "./repair/protocol.ts";
import { DEFAULT_KEY, SecretStorage } from "./secretStorage.ts";
import { cryptoOf } from "../sdk/internals.ts";
import { withholdFromUnsignedDevices } from "../sdk/unsignedDevices.ts";
import { Unlocking } from "./unlocking.ts";
import { logged, logFailure } from "../../model/failureLog.ts";
import { Announcements } from "./repair/announcements.ts";

/** A request of another user that this user has sent on to a new dehydrated device. */
const CARRIED = `${KEYRING}.carried_request`;
/** After this time, the other ways to unlock are offered. A later answer of the phone still counts. */
const PAIRING_WAIT_MS = 8_000;

export class Keyring implements KeyringHooks {
    readonly unlocking: Unlocking;
    readonly dehydrated: DehydratedDevice;
    readonly secretStorage: SecretStorage;
    readonly pairing: Pairing;
    readonly missing: MissingKeys;
    readonly requests: KeyRequests;
    readonly invites: Invites;
    /** Stores the locks and creates the dehydrated device: afterwards the loss of this device loses nothing. */
    readonly #secure: Job;
    /** This can take long, and signing out does not wait for it. */
    readonly #merge: Job;
    readonly #announcements: Announcements;
    readonly #stopping = new AbortController();
    /** Resolves after the first sync and the first attempt to unlock. */
    readonly #started: Promise<void>;
    #pairingSecret: string | undefined;

    constructor(
        private readonly client: MatrixClient,
        private readonly security: Security,
        synced: Readable<boolean>,
    ) {
        const [identities, consents, { signal }] = [new Identities(client), new ConsentStore(client), this.#stopping];
        this.#started = Promise.all([when(synced, Boolean), when(security, ({ state }) => state !== "unknown")]).then();
        const collected = (): Promise<void> => this.#started.then(() => this.dehydrated.collect.run());
        this.#announcements = new Announcements(client, consents, signal);
        this.unlocking = new Unlocking(client, identities);
        this.pairing = new Pairing(client);
        this.missing = new MissingKeys(client, identities, { started: this.#started, collected }, signal);
        this.requests = new KeyRequests(client, identities, consents, this.#announcements, collected, signal);
        this.invites = new Invites(client, identities, consents, this.#announcements, signal);
        const inbox = {
            receive: (events: readonly IToDeviceEvent[]) => this.#receiveAll(events),
            carryOver: (deviceId: string) => this.#carryOver(deviceId),
        };
        this.dehydrated = new DehydratedDevice(client, inbox, signal);
        this.secretStorage = new SecretStorage(client, security, this.dehydrated);
        this.#secure = new Job("store the keys", signal, () => this.#secureKeys());
        this.#merge = new Job("read earlier key backups", signal, async () => {
            if (await this.unlocking.secrets.readEarlierBackups()) await this.unlocking.update();
        });
    }

    /** Call this when the crypto store is open, and before the first sync. */
    async start(): Promise<void> {
        this.#pairingSecret = (await this.unlocking.load()).pairing;
        this.dehydrated.readEarly(this.unlocking.peek());
        this.client.on(ClientEvent.ReceivedToDeviceMessage, ({ message }) => {
            this.#receive(message);
            this.pairing.receive(message).catch((error: unknown) => logFailure("cannot pass on the keys", error));
        });
        this.client.on(CryptoEvent.UserTrustStatusChanged, (userId) => this.requests.reconsider(userId));
        this.client.on(ClientEvent.AccountData, (event, before) => {
            // Another app has begun a reset, or the server has undone one.
            if (event.getType() === DEFAULT_KEY && before)
                cryptoOf(this.client).checkKeyBackupAndEnable().catch(logged("keyring"));
            if (event.getType() === `${KEYRING}.consents`) this.requests.reconsider();
        });
        withholdFromUnsignedDevices(this.client);
        this.#followSecurity();
        this.#followPasskeys();
    }

    stop(): void {
        this.#stopping.abort();
    }

    /** Resolves when this device has no key that the account lacks. Rejects without a server. */
    async flush(): Promise<void> {
        await this.security.refresh();
        await this.#secure.run();
        await this.missing.update.run();
    }

    /** From now on these credentials unlock other devices, too. Without a server, they are stored later. */
    async addCredentials(credentials: UnlockCredentials): Promise<void> {
        await this.unlocking.add(credentials);
        await this.#secure.run().catch(logged("keyring"));
    }

    /** Tries a previous password, or a passkey that the sign-in did not need. */
    async unlockWith(credentials: UnlockCredentials): Promise<void> {
        // A lock of an earlier identity does not verify this device, but it opens earlier backups.
        await this.unlocking.unlockWith(credentials).finally(() => this.#secure.schedule());
        await this.security.refresh();
    }

    async unlock(): Promise<boolean> {
        if (await this.unlocking.unlockAfterSignIn()) return true;
        const secret = this.#pairingSecret;
        if (!secret) return false;
        this.#pairingSecret = undefined;
        const paired = this.pairing.ask(secret).then((masterKey) => this.unlocking.importMasterKey(masterKey));
        paired.then(
            () => this.security.refresh(),
            (error: unknown) => logFailure("the phone has not unlocked this device", error),
        );
        return Promise.race([paired.catch(logged("keyring", false)), sleep(PAIRING_WAIT_MS).then(() => false)]);
    }

    beforeFirstIdentity(): Promise<void> {
        return this.unlocking.update(true);
    }

    async undoReset(): Promise<void> {
        const crypto = cryptoOf(this.client);
        const backup = await crypto.getKeyBackupInfo();
        if (backup && (await crypto.isKeyBackupTrusted(backup)).matchesDecryptionKey) return;

        await request(this.client, "POST", "/undo-reset", {}, undefined, SIGN_IN_API).catch((error: unknown) => {
            // During an upgrade, a node may not know this request.
            if (toFailure(error).kind === "offline") throw error;
        });
        await crypto.checkKeyBackupAndEnable();
    }

    async afterReset({ credentials }: { credentials: UnlockCredentials }): Promise<void> {
        await this.unlocking.addIfMissing(credentials);
        this.#secure.schedule();
    }

    #followSecurity(): void {
        let before = "";
        const follow = async (): Promise<void> => {
            const { state, backup, canDecryptBackup } = this.security.getSnapshot();
            if (state === "unknown" || this.#stopping.signal.aborted) return;
            const version = await this.client.getCrypto()?.getActiveSessionBackupVersion();
            const now = JSON.stringify([await privateMasterKey(this.client), backup, canDecryptBackup, version]);
            if (now !== before) this.#secure.schedule();
            before = now;
        };
        this.security.subscribe(() => void follow().catch(logged("keyring")));
    }

    /** The account page announces a new passkey to the other tabs of its browser. */
    #followPasskeys(): void {
        const channel = new BroadcastChannel(PASSKEY_CHANNEL);
        channel.onmessage = ({ data }: MessageEvent<{ user: string; passkey: Passkey }>) => {
            if (data.user !== localpart(this.client.getSafeUserId())) return;
            void this.addCredentials({ passkey: data.passkey });
        };
        this.#stopping.signal.addEventListener("abort", () => channel.close());
    }

    async #secureKeys(): Promise<void> {
        await Promise.all([this.unlocking.update(), this.dehydrated.collect.run()]);
        await flushKeyBackup(this.client);
        void this.#started.then(() => {
            for (const job of [
                this.missing.update,
                this.requests.answer,
                this.invites.deliver,
                this.#announcements.sendWaiting,
            ])
                job.schedule();
        });
        await this.secretStorage.update();
        this.#merge.schedule();
    }

    #receiveAll(events: readonly IToDeviceEvent[]): void {
        for (const event of events) this.#receive(event);
    }

    #receive({ type, sender, content }: IToDeviceEvent): void {
        if (type === REQUEST) this.requests.receive(sender, content as Partial<KeyRequest>);
        if (type === ANSWER) this.missing.receive(sender, content as KeyAnswer);
        if (type === CARRIED && sender === this.client.getUserId())
            this.requests.receive(String(content.from), content.request ?? {});
    }

    async #carryOver(deviceId: string): Promise<void> {
        for (const [from, open] of this.requests.open())
            await sendToDevices(this.client, CARRIED, [
                [this.client.getSafeUserId(), [deviceId], { from, request: open }],
            ]);
    }
}

/** Resolves when the value of a store passes a test. */
function when<T>(store: Readable<T>, test: (value: T) => boolean): Promise<void> {
    return new Promise((resolve) => {
        const unsubscribe = store.subscribe(() => {
            if (!test(store.getSnapshot())) return;
            unsubscribe();
            resolve();
        });
    });
}
