/** Whether this device is verified, and whether lost messages could be recovered. */
import type { PasswordProof } from "../session/passwordProof.ts";
import { ClientEvent, ClientPrefix, Method, type MatrixClient } from "matrix-js-sdk";
import {
    CryptoEvent,
    type CryptoApi,
    type DeviceVerificationStatus,
    type GeneratedSecretStorageKey,
    type KeyBackupInfo,
} from "matrix-js-sdk/lib/crypto-api/index.js";
import { debounceOnce, Store } from "../../model/store.ts";
import { restoreDeviceKeys, type DeviceKeys } from "./deviceKeys.ts";
import { Failure, toFailure } from "../failures.ts";
import { readAccountData, withFailure, writeAccountData } from "../request.ts";
import { internalsOf, type AuthCallback } from "../sdk/internals.ts";
import { createIdentity, resetEncryptionWith, uploadPendingIdentity } from "../sdk/pendingIdentityUpload.ts";
import { protectKeyBackups } from "../sdk/keyBackupProtection.ts";
import { reuploadLostKeys, type BackupVersion } from "../sdk/keyBackupRepair.ts";
import type { Reauthentication } from "../session/reauthentication.ts";
import type { SecretStorageKeys } from "./secretStorageKeys.ts";
import { logged, logFailure } from "../../model/failureLog.ts";
import { guardIdentityReset, type IdentityReset } from "../sdk/identityReset.ts";

export type SecurityState =
    /** The server has not answered yet. */
    | "unknown"
    /** Another device created the cross-signing identity, and this one is not verified. */
    | "unverified"
    /** Verified, but the messages would be lost with the last device. */
    | "no-recovery"
    | "ready";

export interface SecurityView {
    state: SecurityState;
    /** There is a recovery key. It can also be a passphrase. */
    recovery: boolean;
    passphrase: boolean;
    /** There is secret storage, if only with a key that the person may never have seen. */
    hasStorage?: boolean;
    /** Other verified devices, which can verify this one. */
    otherDevices: number;
    /** The server has a key backup. */
    backup: boolean;
    /** This device can decrypt the key backup. */
    canDecryptBackup: boolean;
    /** The recovery key can decrypt the key backup, so it is sufficient if all devices are lost. */
    recoveryKeyOpensBackup: boolean;
    /** Progress while keys are restored from the backup. */
    restoring: { done: number; total: number } | null;
    /** The account has no identity. A shared computer creates it only once something can lock it. */
    lacksIdentity?: boolean;
    /** This device has just created the identity: the user is new. */
    isNewIdentity: boolean;
}

/** How many keys were restored, or why none were. */
export type KeyRestoreResult = { done: number; total: number } | "no-key" | "failed";

/** What the keyring adds to the life of an identity. */
export interface KeyringHooks {
    /** Tries to unlock this device without the user. Returns true if it did. */
    unlock(): Promise<boolean>;
    /** Returns false while a first identity would be lost with this window. */
    mayCreateIdentity(): Promise<boolean>;
    /** Called before the server receives a new user's identity, so that closing the page never loses it. */
    beforeFirstIdentity(): Promise<void>;
    /** Brings back a key backup that another app has deleted for a reset, without finishing that. */
    undoReset(): Promise<void>;
    /** Called before this device resets the identity. */
    beforeReset(): void;
    /** The lock of this password still has the previous identity. */
    afterReset(password: PasswordProof | undefined): Promise<void>;
    /** Returns true if an identity that was replaced knows the key of this backup. */
    isRetired(version: string | undefined): Promise<boolean>;
}

export const BACKUP_KEY = "m.megolm_backup.v1";
/** The person's choice whether there is a key backup, and the name under which apps began to store it. */
const BACKUP_CHOICE = "m.key_backup";
const BACKUP_DISABLED = "m.org.matrix.custom.backup_disabled";
/** Marks a key of secret storage that was made unasked. Nobody has written it down, so it is no spare. */
export const AUTOMATIC = "io.alphorn.automatic";

const NONE: SecurityView = {
    state: "unknown",
    recovery: false,
    passphrase: false,
    otherDevices: 0,
    backup: false,
    canDecryptBackup: false,
    recoveryKeyOpensBackup: false,
    restoring: null,
    isNewIdentity: false,
};
const KEY_GOSSIP_MS = 4000;
const RETRY_MS = 20_000;

export class Security extends Store<SecurityView> {
    #reset!: IdentityReset;
    readonly #scheduleUpdate = debounceOnce(() => void this.#update("stored"), 100);
    #serverCompared = false;
    /** The store is new, so what it has was queried a moment ago. */
    #isFresh = false;
    #updates: Promise<void> = Promise.resolve();
    #identityFinished = false;
    /** The key backup is compared with the server once. */
    #backupCompared = false;
    /** The server had lost the keys of this device, and with them its cross-signing signature. */
    #signatureLost = false;
    #restoring: Promise<KeyRestoreResult> | null = null;
    #keyring!: KeyringHooks;
    #deleteKeyBackups!: () => Promise<void>;
    /** The keyring has unlocked this device, and has no key for the current backup if this device has none. */
    #unlockedBySignIn = false;

    constructor(
        private readonly client: MatrixClient,
        readonly keys: SecretStorageKeys,
        private readonly reauthentication: Reauthentication,
    ) {
        super(NONE);
    }

    /** Call this when the crypto store is open. A shared computer fetches only the keys that it needs. */
    start(keyring: KeyringHooks, { shared, fresh }: { shared: boolean; fresh?: boolean }): void {
        this.#keyring = keyring;
        this.#reset = guardIdentityReset(this.#crypto());
        this.#deleteKeyBackups = protectKeyBackups(this.#crypto());
        const soon = (): void => this.#scheduleUpdate();
        this.client.on(CryptoEvent.KeysChanged, soon);
        this.client.on(CryptoEvent.UserTrustStatusChanged, (userId) => userId === this.client.getUserId() && soon());
        this.client.on(CryptoEvent.DevicesUpdated, (users) => users.includes(this.client.getSafeUserId()) && soon());
        this.client.on(CryptoEvent.KeyBackupStatus, soon);
        this.client.on(CryptoEvent.KeyBackupDecryptionKeyCached, () =>
            shared ? soon() : void this.restoreKeyBackup(),
        );
        this.client.on(ClientEvent.AccountData, (event) => event.getType().startsWith("m.secret_storage") && soon());
        this.#isFresh = fresh === true;
        if (fresh) void this.#update("stored");
    }

    refresh(): Promise<void> {
        return this.#update();
    }

    /** Call this after the first sync response. */
    onFirstSync(): void {
        this.#scheduleUpdate();
    }

    /** Creates a recovery key without saving it. With a passphrase, both the key and the passphrase work. */
    async createRecoveryKey(passphrase?: string): Promise<GeneratedSecretStorageKey> {
        return this.#crypto().createRecoveryKeyFromPassphrase(passphrase);
    }

    /** Creates a new identity. Everything that only the old keys can decrypt is lost. */
    async resetIdentity(known?: PasswordProof): Promise<void> {
        // Asked in advance: the user can still cancel without losing anything.
        const password = await this.reauthentication.askInAdvance(true, known);
        const crypto = this.#crypto();
        const replace = async (): Promise<void> => {
            await this.#reset((prove) => createIdentity(crypto, prove), this.#proving(password));
            await this.#deleteKeyBackups();
        };

        await this.#changeIdentity(async () => {
            this.#keyring.beforeReset();
            await resetEncryptionWith(crypto, replace);
            await this.#keyring.afterReset(password);
        });
    }

    /**
     * Creates a new identity, and deletes nothing before the server has it. `secure` stores its keys before that. `recover`
     * is called after a failure, when either identity may be the account's. The next update replaces the key backup.
     */
    async replaceIdentity(
        password: PasswordProof | undefined,
        { secure, recover }: Record<"secure" | "recover", () => Promise<void>>,
    ): Promise<void> {
        const crypto = this.#crypto();
        const replace = async (prove: AuthCallback): Promise<void> => {
            await internalsOf(crypto).olmMachine.bootstrapCrossSigning(true);
            await secure();
            await uploadPendingIdentity(crypto, prove);
        };

        await this.#changeIdentity(async () => {
            this.#identityFinished = false;
            await this.#reset(replace, this.#proving(password)).catch(async (error: unknown) => {
                await recover().catch(logged("security"));
                throw error;
            });
        });
    }

    /** Turns the key backup on again, after the person has turned it off in an app. */
    async enableKeyBackup(): Promise<void> {
        await withFailure(async () => {
            await writeAccountData(this.client, BACKUP_CHOICE, { enabled: true });
            await writeAccountData(this.client, BACKUP_DISABLED, { disabled: false });
            if ((await this.#crypto().checkKeyBackupAndEnable()) === null) await this.#crypto().resetKeyBackup();
        });
        await this.#update();
    }

    #proving(password: PasswordProof | undefined): AuthCallback {
        return (send) => this.reauthentication.run((auth) => send(auth as never), password).then();
    }

    /** No updates run in the meantime: a response with the old keys would undo the new ones on this device. */
    async #changeIdentity(change: () => Promise<void>): Promise<void> {
        const changed = this.#updates.then(change);
        this.#updates = changed.catch(logged("security"));
        await withFailure(() => changed).finally(() => this.#update());
    }

    /** Restores all message keys from the backup, if this device can decrypt it. */
    restoreKeyBackup(): Promise<KeyRestoreResult> {
        this.#restoring ??= this.#restoreAllKeys().finally(() => (this.#restoring = null));
        return this.#restoring;
    }

    /** The other device sends the keys shortly after the verification. */
    async onVerifiedByOtherDevice(): Promise<void> {
        await this.#update();
        await new Promise((resolve) => setTimeout(resolve, KEY_GOSSIP_MS));
        await this.#crypto().checkKeyBackupAndEnable().catch(logged("security", null));
        await this.restoreKeyBackup();
    }

    async #restoreAllKeys(): Promise<KeyRestoreResult> {
        let fetched: KeyRestoreResult = "failed";
        try {
            const crypto = this.#crypto();
            if ((await crypto.getSessionBackupPrivateKey()) === null) fetched = "no-key";
            else {
                const { imported, total } = await crypto.restoreKeyBackup({
                    progressCallback: (stage) =>
                        stage.stage === "load_keys" &&
                        this.set({ ...this.getSnapshot(), restoring: { done: stage.successes, total: stage.total } }),
                });
                fetched = { done: imported, total };
            }
        } catch (error) {
            logFailure("keys were not fetched", error);
        }
        this.set({ ...this.getSnapshot(), restoring: null });
        await this.#update("stored");
        return fetched;
    }

    /** The first device of a user creates the identity automatically. */
    async #createIdentity(): Promise<void> {
        const crypto = this.#crypto();
        const make = async (send: (auth: null) => Promise<unknown>): Promise<void> => {
            await this.#keyring.beforeFirstIdentity();
            await send(null);
        };
        // The keys may exist already, if the page was closed before they were uploaded.
        if (!(await uploadPendingIdentity(crypto, make))) await createIdentity(crypto, make);
        if ((await crypto.getKeyBackupInfo()) === null && !(await this.#isBackupOff())) await crypto.resetKeyBackup();
        this.set({ ...this.getSnapshot(), isNewIdentity: true });
    }

    /**
     * Compares keys with the server once. The server may have been restored from an old backup, or this device may not
     * have uploaded everything. Returns false if the account still lacks an identity.
     */
    async #compareServer(crypto: CryptoApi, me: string): Promise<boolean> {
        const { device_keys: devices, master_keys: identities } = await this.client.downloadKeysForUsers([me]);
        const deviceId = this.client.getDeviceId()!;
        const upload = (keys: DeviceKeys): Promise<unknown> => this.client.uploadKeysRequest({ device_keys: keys });
        // Before the identity is checked, because it signs the device, which the server has to know.
        if (await restoreDeviceKeys(crypto, { userId: me, deviceId }, devices?.[me]?.[deviceId], upload)) {
            this.#signatureLost = true;
            await crypto.userHasCrossSigningKeys(me, true);
        }
        if (Object.keys(identities?.[me]?.keys ?? {}).length > 0) return true;

        const hasKeys = (await crypto.getCrossSigningStatus()).privateKeysCachedLocally.masterKey;
        if (!hasKeys && !(await this.#keyring.mayCreateIdentity())) return false;
        await this.#createIdentity();
        return true;
    }

    async #isBackupOff(): Promise<boolean> {
        const { enabled } = await readAccountData<{ enabled: unknown }>(this.client, BACKUP_CHOICE);
        if (typeof enabled === "boolean") return !enabled;
        return (await readAccountData<{ disabled: unknown }>(this.client, BACKUP_DISABLED)).disabled === true;
    }

    /**
     * Finishes what an earlier page may have left: the signature of this device, and the key backup. Only tried once,
     * because a permanent failure would repeat endlessly.
     */
    async #finishIdentity(verified: boolean): Promise<boolean> {
        const crypto = this.#crypto();
        const { privateKeysCachedLocally: here } = await crypto.getCrossSigningStatus();
        if (this.#identityFinished || !here.masterKey || !here.selfSigningKey) return false;
        if (!verified) await crypto.crossSignDevice(this.client.getDeviceId()!);
        await this.#keyring.undoReset();
        const backup = await crypto.getKeyBackupInfo();
        if (await this.#keyring.isRetired(backup?.version)) {
            await this.#deleteKeyBackups();
            await crypto.resetKeyBackup();
        } else if (backup === null ? !(await this.#isBackupOff()) : await this.#isOrphaned(crypto, backup))
            await crypto.resetKeyBackup();
        this.#identityFinished = true;
        return true;
    }

    /** Returns true if no device has the key of an empty backup, because the page was closed while it created the backup. */
    async #isOrphaned(crypto: CryptoApi, backup: KeyBackupInfo): Promise<boolean> {
        if (backup.count !== 0 || (await crypto.isKeyBackupTrusted(backup)).matchesDecryptionKey) return false;
        const inSecretStorage = (await this.client.secretStorage.isStored(BACKUP_KEY)) !== null;
        if (inSecretStorage && (await this.#ownRecoveryKey())) return false;
        return this.#unlockedBySignIn || (await this.#countOtherDevices(crypto, this.client.getSafeUserId())) === 0;
    }

    /**
     * Updates run one after the other, because one that runs while the identity is created would be wrong. One that
     * follows an event can use the stored keys, because the SDK queries them when a sync reports a change.
     */
    #update(keys: "stored" | "queried" = "queried"): Promise<void> {
        this.#updates = this.#updates.then(() => this.#readState(keys));
        return this.#updates;
    }

    async #readState(keys: "stored" | "queried"): Promise<void> {
        try {
            const crypto = this.#crypto();
            const me = this.client.getSafeUserId();
            const isStored = keys === "stored" && (await crypto.getCrossSigningStatus()).publicKeysOnDevice;
            if (!isStored || !(this.#serverCompared || this.#isFresh)) await crypto.userHasCrossSigningKeys(me, true);
            this.#serverCompared ||= await this.#compareServer(crypto, me);
            if (!(await crypto.getCrossSigningStatus()).privateKeysCachedLocally.masterKey)
                this.#unlockedBySignIn = await this.#keyring.unlock();
            await this.#compareKeyBackup(crypto);
            const look = (): Promise<DeviceVerificationStatus | null> =>
                crypto.getDeviceVerificationStatus(me, this.client.getDeviceId()!);
            // The SDK learns of a new signature from a key query, and forgets it with the response to an earlier one.
            const lookTwice = async (): Promise<DeviceVerificationStatus | null> => {
                const status = await look();
                return status?.crossSigningVerified ? status : crypto.userHasCrossSigningKeys(me, true).then(look);
            };
            let mine = await lookTwice();
            if (mine && (await this.#finishIdentity(mine.crossSigningVerified && !this.#signatureLost)))
                mine = await lookTwice();
            const verified = mine?.crossSigningVerified === true;
            const storage = await this.#ownRecoveryKey();
            const backup = await crypto.getKeyBackupInfo();
            const sealed = storage === null ? null : await this.client.secretStorage.isStored(BACKUP_KEY);
            const keysStored = storage !== null && (await crypto.getCrossSigningStatus()).privateKeysInSecretStorage;
            this.set({
                ...this.getSnapshot(),
                state: !verified ? "unverified" : keysStored ? "ready" : "no-recovery",
                lacksIdentity: !this.#serverCompared,
                recovery: storage !== null,
                hasStorage: await this.client.secretStorage.hasKey(),
                passphrase: storage !== null && storage[1].passphrase !== undefined,
                otherDevices: await this.#countOtherDevices(crypto, me),
                backup: backup !== null,
                canDecryptBackup: backup !== null && (await crypto.isKeyBackupTrusted(backup)).matchesDecryptionKey,
                recoveryKeyOpensBackup: backup !== null && storage !== null && sealed !== null && storage[0] in sealed,
            });
        } catch (error) {
            if (toFailure(error).kind !== "offline") logFailure("the state of the keys is not known", error);
            // Without keys the user's messages are not safe, and nothing else triggers another update.
            if (this.client.clientRunning) setTimeout(() => this.#scheduleUpdate(), RETRY_MS);
        }
    }

    async #ownRecoveryKey(): ReturnType<MatrixClient["secretStorage"]["getKey"]> {
        const found = await this.client.secretStorage.getKey();
        return found && !(AUTOMATIC in found[1]) ? found : null;
    }

    async #compareKeyBackup(crypto: CryptoApi): Promise<void> {
        if (this.#backupCompared || (await crypto.getActiveSessionBackupVersion()) === null) return;
        this.#backupCompared = true;
        const ask = (): Promise<BackupVersion> =>
            this.client.http.authedRequest<BackupVersion>(Method.Get, "/room_keys/version", undefined, undefined, {
                prefix: ClientPrefix.V3,
            });
        await reuploadLostKeys(crypto, ask).catch(() => (this.#backupCompared = false));
    }

    async #countOtherDevices(crypto: CryptoApi, me: string): Promise<number> {
        const devices = (await crypto.getUserDeviceInfo([me])).get(me) ?? new Map();
        let count = 0;
        for (const [id, { dehydrated }] of devices) {
            if (id === this.client.getDeviceId() || dehydrated) continue;
            // A signature by the identity is sufficient: this device may not trust the identity yet.
            if ((await crypto.getDeviceVerificationStatus(me, id))?.signedByOwner) count += 1;
        }
        return count;
    }

    #crypto(): CryptoApi {
        const crypto = this.client.getCrypto();
        if (!crypto) throw new Failure("unknown");
        return crypto;
    }
}
