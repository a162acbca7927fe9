/** The client of the signed-in user: the SDK, and everything that views need in addition. */
import * as sdk from "matrix-js-sdk";
import { loadWithRetry } from "../model/loadWithRetry.ts";
import { WritableStore } from "../model/store.ts";
import { Account } from "./session/account.ts";
import { Histories } from "./history/histories.ts";
import { MessageSource } from "./history/messageSource.ts";
import { Reading } from "./history/reading.ts";
import { Unread } from "./history/unread.ts";
import { IncomingMessages } from "./notifications/incomingMessages.ts";
import { uploadDeviceKeys } from "./sdk/deviceKeyUpload.ts";
import { Devices } from "./session/devices.ts";
import { Drafts } from "./messages/drafts.ts";
import { eventSender } from "./messages/sendEvent.ts";
import { followLifetimes, restoreLifetimes } from "./compliance/lifetimes.ts";
import { Messages } from "./messages/messages.ts";
import { MessageFiles } from "./media/messageFiles.ts";
import { stopSyncOnKeyStoreFailure } from "./sdk/keyPersistence.ts";
import { refillKeysInBatches } from "./sdk/oneTimeKeys.ts";
import { deleteRoomListCache, RoomListCache, readRoomListCache } from "./rooms/roomListCache.ts";
import type { Keyring } from "./keyring/keyring.ts";
import { Media } from "./media/media.ts";
import { baseUrl, allowHttpCache, networkFetch, setAuthorizer } from "./network.ts";
import type { Continuity } from "../continuity/continuity.ts";
import { SessionOutbox } from "./messages/outbox.ts";
import { NotificationSettings } from "./notifications/notificationSettings.ts";
import { Reauthentication } from "./session/reauthentication.ts";
import { fetchRecentRooms } from "./rooms/recentRooms.ts";
import { RoomActions } from "./rooms/roomActions.ts";
import { RoomList } from "./rooms/roomList.ts";
import { IndexBacklog } from "./search/indexBacklog.ts";
import { SecretStorageKeys } from "./encryption/secretStorageKeys.ts";
import { Security } from "./encryption/security.ts";
import { deleteSession, openVault, type Session } from "./session/session.ts";
import { OwnProfileStore } from "./session/ownProfile.ts";
import { fetchSignInOptions } from "./session/signInOptions.ts";
import { TokenRefresher } from "./session/tokenRefresher.ts";
import { prioritiseRoom, processSyncInChunks } from "./sdk/syncChunks.ts";
import { SyncStore } from "./sdk/syncStore.ts";
import type { Removal } from "./removal/removal.ts";
import { personalStorageOf } from "./deviceStorage.ts";
import { StoredValue } from "./storedValue.ts";
import { Sites } from "./sites.ts";
import { SpacesStore } from "./rooms/spaces.ts";
import { Timeline } from "./timeline/timeline.ts";
import { Trust } from "./encryption/trust.ts";
import { Verifications } from "./encryption/verifications.ts";
import { logErrorsOnly } from "./sdk/internals.ts";
import { logged, logFailure } from "../model/failureLog.ts";
import { KeySharing } from "./sdk/keySharing.ts";
import { filterSyncsForCrowds } from "./sdk/largeRooms.ts";
import { ProfileLanguage } from "./people/profileLanguage.ts";

logErrorsOnly();

const CRYPTO_PREFIX = "alphorn-crypto";
const CLEAR_TIMEOUT_MS = 8_000;
const SAVE_KEYS_TIMEOUT_MS = 10_000;
const OPEN_TIMELINES_MAX = 12;
const INITIAL_SYNC_LIMIT = 20;
const INITIAL_SYNC_LIMIT_MANY_ROOMS = 4;
const MANY_ROOMS = 200;
/** How often the client checks whether a full device has free space again. */
const STORAGE_RETRY_MS = 4_000;

interface Unsent {
    key: string;
    text: string;
    isOnItsWay?: boolean;
    isDeletion?: boolean;
}

export class AlphornClient {
    readonly sdk: sdk.MatrixClient;
    readonly histories: Histories;
    readonly messageSource: MessageSource;
    readonly indexBacklog: IndexBacklog;
    readonly unread: Unread;
    readonly reading: Reading;
    readonly rooms: RoomList;
    readonly spaces: SpacesStore;
    readonly sites: Sites;
    readonly media: Media;
    readonly files: MessageFiles;
    readonly actions: RoomActions;
    keyring!: Keyring;
    messages!: Messages;
    removal!: Removal;
    readonly me: OwnProfileStore;
    readonly profileLanguage = new ProfileLanguage((name, value) => this.account.setProfileField(name, value));
    readonly reauthentication: Reauthentication;
    readonly security: Security;
    readonly verifications: Verifications;
    readonly devices: Devices;
    readonly account: Account;
    readonly trust: Trust;
    readonly keySharing: KeySharing;
    readonly incomingMessages: IncomingMessages;
    readonly notificationSettings: NotificationSettings;
    /** False until the first sync response. Until then, views show stored data. */
    readonly synced = new WritableStore(false);
    /** False until the server has answered a sync of this page. */
    readonly isUpToDate = new WritableStore(false);
    /** False until the stores are open. Until then, only the cached room list is available. */
    readonly storesReady = new WritableStore(false);
    drafts!: Drafts;
    outbox!: SessionOutbox;
    readonly #timelines = new Map<string, Timeline>();
    /** The latest other device of this user that this one has let in or verified. */
    readonly recognisedDevice = new WritableStore<string | null>(null);
    /** The server has locked this account. */
    readonly locked = new WritableStore(false);
    /** The device is full: the client stops syncing, so that the server keeps new messages. */
    readonly storageFull = new WritableStore(false);
    /** Called when there is free space again. The page has to be reloaded, because syncing stopped. */
    onStorageRecovered: () => Promise<void> = () => Promise.resolve();
    /** Answers to alerts, and ticks, that the server does not have. */
    readonly unsentActions = new WritableStore<readonly Unsent[]>([]);
    readonly #lifetime = new AbortController();
    /** Aborted when this page no longer uses the session. */
    readonly stopped = this.#lifetime.signal;
    readonly #onEnded: (forNow: boolean) => void;
    #roomListCache: RoomListCache | null = null;
    #starting: Promise<void> | null = null;

    constructor(
        readonly session: Session,
        readonly continuity: Continuity,
        onEnded: (forNow: boolean) => void,
    ) {
        this.#onEnded = onEnded;
        allowHttpCache(!session.shared);
        processSyncInChunks();
        filterSyncsForCrowds();
        const secretKeys = new SecretStorageKeys();
        this.sdk = sdk.createClient({
            baseUrl: baseUrl(),
            userId: session.userId,
            deviceId: session.deviceId,
            accessToken: session.accessToken,
            fetchFn: (...asked) => networkFetch(...asked).then((answer) => this.#inspectResponse(answer)),
            timelineSupport: true,
            useAuthorizationHeader: true,
            cryptoCallbacks: secretKeys.callbacks,
            store: session.shared ? new sdk.MemoryStore() : new SyncStore(),
        } as sdk.ICreateClientOpts);
        // A sync can carry its filter, which saves a request at each start.
        this.sdk.getOrCreateFilter = async (_name, filter) => JSON.stringify(filter.getDefinition());
        setAuthorizer(
            session.refreshToken ? new TokenRefresher(session, (token) => this.sdk.setAccessToken(token)) : null,
        );
        this.histories = new Histories(this.sdk, () => continuity.session.getSnapshot()?.liveWriter ?? null);
        this.messageSource = new MessageSource(this.sdk, this.histories);
        this.indexBacklog = new IndexBacklog(this.sdk, this.messageSource);
        this.unread = new Unread(this.sdk, this.histories);
        this.reading = new Reading(this.sdk, this.histories, this.unread, (event) =>
            this.keyring.missing.holdsReceipt(event),
        );
        this.rooms = new RoomList(this.sdk, this.histories, this.unread, this.messageSource);
        this.spaces = new SpacesStore(this.sdk);
        this.sites = new Sites(this.sdk);
        this.media = new Media(this.sdk);
        this.files = new MessageFiles(this.media);
        this.actions = new RoomActions(this.sdk, this.sites);
        this.reauthentication = new Reauthentication(session.userId, () =>
            fetchSignInOptions(this.sdk.getAccessToken()),
        );
        this.security = new Security(this.sdk, secretKeys, this.reauthentication);
        this.verifications = new Verifications(
            this.sdk,
            (id) => this.actions.openDirect(id),
            (deviceId) => {
                if (deviceId) this.recognisedDevice.set(deviceId);
                void this.security.onVerifiedByOtherDevice();
            },
        );
        this.incomingMessages = new IncomingMessages(
            this.sdk,
            this,
            (roomId) => this.rooms.find(roomId)?.kind === "person",
        );
        this.notificationSettings = new NotificationSettings(this.sdk);
        this.keySharing = new KeySharing(this.sdk, new StoredValue(personalStorageOf(session), "key times"));
        this.trust = new Trust(this.sdk, () => this.keyring.known);
        this.devices = new Devices(this.sdk, this.reauthentication);
        this.account = new Account(this.sdk, this.reauthentication, (seen) =>
            this.me.set({ ...this.me.getSnapshot(), ...seen }),
        );
        this.me = new OwnProfileStore(this.sdk);
    }

    /** Deletes what an earlier session left on this device. */
    async clearStores(): Promise<void> {
        const cleared = this.sdk.clearStores({ cryptoDatabasePrefix: CRYPTO_PREFIX }).catch(logged("client"));
        // Another window may keep a store open: that must not prevent signing in.
        await Promise.race([cleared, new Promise((resolve) => setTimeout(resolve, CLEAR_TIMEOUT_MS))]);
        await deleteRoomListCache(await openVault());
    }

    /** Opens the encrypted storage. Afterwards the cached room list is available. */
    async open(): Promise<void> {
        const vault = await openVault();
        const [drafts, outbox, seen] = await Promise.all([
            Drafts.open(vault),
            SessionOutbox.open(this.continuity, this.session),
            readRoomListCache(vault, this.session.userId),
            restoreLifetimes(this.session, this.stopped),
        ]);
        this.drafts = drafts;
        this.outbox = outbox;
        this.messageSource.follow(outbox);
        this.messageSource.onChange((change) => outbox.follow(change));
        drafts.followMessages(this.messageSource);
        if (this.session.fresh) this.#readStartDocument();
        else this.rooms.showCached(seen.rooms);
        this.spaces.showCached(seen.spaces);
        this.#roomListCache = new RoomListCache(
            vault,
            this.session.userId,
            this.rooms,
            this.spaces,
            () => this.rooms.isComplete,
        );
    }

    /** What a person asks for, they get from the server. */
    #readStartDocument(): void {
        const start = this.continuity.session.getSnapshot()?.start;
        start?.begin();

        this.sdk.on(sdk.ClientEvent.AccountData, (event) =>
            start?.noteAccountData(event.getType(), event.getContent()),
        );
        for (const input of ["pointerdown", "keydown"])
            globalThis.addEventListener?.(input, () => start?.end(), { capture: true, once: true });
    }

    /** On a new device, lists the most recent rooms until the first sync. Returns false if it has listed none. */
    async showRecentRooms(): Promise<boolean> {
        const rooms = await fetchRecentRooms(this.sdk, this.messageSource).catch((error: unknown) => {
            logFailure("cannot list the rooms before the first sync", error);
            return [];
        });
        if (rooms.length === 0 || this.synced.getSnapshot()) return false;
        this.rooms.showCached(rooms);
        return true;
    }

    /** Opens the stores and starts syncing. Does not wait for the server. */
    start(): Promise<void> {
        this.#starting = this.#start();
        return this.#starting;
    }

    /** Processes this room next, because the user has opened it. */
    prioritiseRoom(roomId: string): void {
        prioritiseRoom(this.sdk, roomId);
    }

    /** A key that leaves before the sign-in has unlocked this device would lack its signature. */
    async prepareToSend(roomId: string): Promise<void> {
        if (!this.storesReady.getSnapshot()) return;

        await this.keyring.unlockingTried().catch(logged("client"));
        if (!this.stopped.aborted) this.keySharing.prepareAhead(roomId);
    }

    async #start(): Promise<void> {
        const storageKey = Uint8Array.from(this.session.storageKey);
        const [{ Keyring }, { startRemoval }] = await Promise.all([
            loadWithRetry(() => import("./keyring/keyring.ts")),
            loadWithRetry(() => import("./removal/start.ts")),
            this.sdk.store.startup(),
            this.sdk.initRustCrypto({ cryptoDatabasePrefix: CRYPTO_PREFIX, storageKey }),
        ]);
        stopSyncOnKeyStoreFailure(
            this.sdk,
            () => this.stopped.aborted,
            () => void this.#recoverStorage(),
        );
        refillKeysInBatches(this.sdk);
        this.removal = await startRemoval(this);
        this.keySharing.start();
        this.keyring = new Keyring(this.sdk, this.security, this.synced, this.session.shared);
        await this.keyring.start();
        if (this.session.fresh) await uploadDeviceKeys(this.sdk);
        this.messages = new Messages(
            this.sdk,
            this.outbox,
            this.files,
            this.keyring,
            this.histories,
            this.messageSource,
        );
        this.#watchEchoes();
        this.sdk.on(sdk.HttpApiEvent.SessionLoggedOut, (error) => this.#onEnded(error?.data?.soft_logout === true));
        this.sdk.on(sdk.ClientEvent.Sync, (state, _before, data) => {
            if ((data?.error as { errcode?: string } | undefined)?.errcode === "M_USER_LOCKED") this.locked.set(true);
            if (state === sdk.SyncState.Prepared || state === sdk.SyncState.Syncing) {
                this.locked.set(false);
                if (!this.synced.getSnapshot()) this.security.onFirstSync();
                this.synced.set(true);
                if (state === sdk.SyncState.Syncing) this.isUpToDate.set(true);
                this.me.update();
            }
        });
        followLifetimes(this.sdk);
        this.rooms.start();
        this.security.start(this.keyring, this.session);
        this.incomingMessages.start();
        this.notificationSettings.start();
        this.verifications.start();
        await this.sdk.startClient({
            lazyLoadMembers: true,
            initialSyncLimit: await this.#initialSyncLimit(),
            // Threads are part of `histories`. The SDK's own would take replies out of the room's sequence of events.
            threadSupport: false,
        });
        this.me.update();
        void this.me.fetch((profile) => this.profileLanguage.receive(profile));
        this.outbox.start(
            eventSender(this.sdk, () => this.keyring.unlockingTried()),
            this.sdk,
        );
        this.storesReady.set(true);
    }

    /**
     * How many messages of each room the first sync contains. With very many rooms it would take too long otherwise.
     */
    async #initialSyncLimit(): Promise<number> {
        if (await this.sdk.store.getSavedSyncToken()) return INITIAL_SYNC_LIMIT;
        const { joined_rooms } = await this.sdk.getJoinedRooms().catch(() => ({ joined_rooms: [] }));
        return joined_rooms.length > MANY_ROOMS ? INITIAL_SYNC_LIMIT_MANY_ROOMS : INITIAL_SYNC_LIMIT;
    }

    /** Notices in any response that the account was locked or unlocked. */
    #inspectResponse(answer: Response): Response {
        if (answer.ok && /\/_matrix\/client\/v3\/rooms\//.test(answer.url)) this.locked.set(false);
        const looked = answer.status === 401 ? (answer.clone().json() as Promise<{ errcode?: unknown }>) : null;
        looked?.then(({ errcode }) => errcode === "M_USER_LOCKED" && this.locked.set(true)).catch(logged("client"));
        return answer;
    }

    /** The timeline of a room or thread. The most recently used ones stay open. */
    timeline(roomId: string, threadId: string | null = null): Timeline {
        const key = threadId ? `${roomId} ${threadId}` : roomId;
        const open = this.#timelines.get(key);
        const timeline =
            open ??
            new Timeline(this.sdk, roomId, threadId, {
                histories: this.histories,
                unread: this.unread,
                reading: this.reading,
                outbox: this.outbox,
                reports: this.keyring.requests,
            });
        this.#timelines.delete(key);
        this.#timelines.set(key, timeline);
        const [oldest] = [...this.#timelines].find(([, one]) => !one.isShown) ?? [];
        if (this.#timelines.size > OPEN_TIMELINES_MAX && oldest) {
            this.#timelines.get(oldest)?.close();
            this.#timelines.delete(oldest);
        }
        return timeline;
    }

    /** What the user has written, and only this device has. `key` is that of the composer. */
    unsent(): Unsent[] {
        return [
            ...this.unsentActions.getSnapshot(),
            ...(this.outbox?.unsent() ?? []),
            ...(this.drafts?.written() ?? []),
            ...(this.drafts?.leaving.getSnapshot() ? [{ key: "", text: "…", isOnItsWay: true }] : []),
        ];
    }

    /** Closing the page would lose something, or hold it back. A shared computer forgets drafts too. */
    get needsPage(): boolean {
        return this.drafts?.isUnsaved || this.unsent().some(({ isOnItsWay }) => isOnItsWay || this.session.shared);
    }

    /** Closes all stores and keeps the data. */
    async stop(): Promise<void> {
        this.#lifetime.abort();
        await this.#starting?.catch(logged("client"));
        this.keyring?.stop();
        this.outbox?.stop();
        await this.drafts?.flush();
        await this.#roomListCache?.flush();
        this.#roomListCache?.stop();
        // The stores were never opened.
        if (!this.#starting) return;
        this.sdk.stopClient();
        this.media.close();
        this.files.close();
        for (const timeline of this.#timelines.values()) timeline.close();
        await this.sdk.store.save(true).catch(logged("client"));
        await this.sdk.store.destroy().catch(logged("client"));
    }

    /** Stores the keys that only this device has. Returns false if the server does not take them in time. */
    async saveKeys(): Promise<boolean> {
        const saved = this.keyring?.flush().then(() => true);
        const late = new Promise<boolean>((resolve) => setTimeout(resolve, SAVE_KEYS_TIMEOUT_MS, false));
        return Promise.race([saved ?? true, late]).catch(logged("client", false));
    }

    /** Signs this device out, if the server answers, and deletes all data on this device. Call `saveKeys` first. */
    async signOut(): Promise<void> {
        await this.outbox?.sendDeletions().catch(logged("client"));
        this.keyring?.stop();
        await Promise.race([
            this.sdk.logout(true).catch(logged("client")),
            new Promise((resolve) => setTimeout(resolve, 5000)),
        ]);
        await this.deleteLocalData();
    }

    async deleteLocalData(): Promise<void> {
        this.#lifetime.abort();
        await this.#starting?.catch(logged("client"));
        this.keyring?.stop();
        this.#roomListCache?.stop();
        this.outbox?.stop();
        this.sdk.stopClient();
        this.media.close();
        this.files.close();
        await this.outbox?.deleteStorage().catch(logged("client"));
        // The search index is encrypted with a key that is deleted as well.
        indexedDB.deleteDatabase("alphorn-index");
        await this.clearStores();
        await deleteSession();
    }

    /**
     * Confirms sent events in the outbox when they arrive. Encrypted events are decrypted first, so that nothing
     * flickers.
     */
    #watchEchoes(): void {
        this.sdk.on(sdk.RoomEvent.Timeline, (event, room) => {
            const txnId = event.getUnsigned()?.transaction_id;
            const eventId = event.getId();
            if (!room || !eventId || event.getSender() !== this.session.userId || typeof txnId !== "string") return;
            const done = (): void => this.outbox.confirmEcho(eventId, txnId);
            // The SDK has not begun to decrypt the event yet.
            void this.sdk.decryptEventIfNeeded(event).then(done, done);
        });
    }

    /** Deletes the least valuable data until there is free space and all unsent messages are stored. */
    async #recoverStorage(): Promise<void> {
        if (this.storageFull.getSnapshot()) return;
        this.storageFull.set(true);
        while (!this.stopped.aborted && !(await this.outbox.recoverStorage().catch(logged("client", false)))) {
            await new Promise((resolve) => setTimeout(resolve, STORAGE_RETRY_MS));
        }
        if (this.stopped.aborted) return;
        await this.drafts.flush().catch(logged("client"));
        await this.onStorageRecovered();
    }
}
