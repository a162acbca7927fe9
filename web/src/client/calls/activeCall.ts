/** A call in which this device takes part. Loaded with the first call. */
import {
    RoomEvent as MatrixRoomEvent,
    RoomStateEvent,
    type MatrixClient,
    type MatrixEvent,
    type Room as MatrixRoom,
} from "matrix-js-sdk";
import { MatrixRTCSession, MatrixRTCSessionEvent } from "matrix-js-sdk/lib/matrixrtc/MatrixRTCSession";
import { Track, type Room as LiveKitRoom } from "livekit-client";
import { CallFailover, type CallNodes } from "../../continuity/callFailover.ts";
import { browserRuntime } from "../../continuity/runtime.ts";
import { CALL_MEMBER, declinedInvitation, type JoinOptions } from "../../model/calls.ts";
import { serverOf, type SiteList } from "../../model/sites.ts";
import { Store, throttle, type Readable } from "../../model/store.ts";
import { toFailure, type FailureKind } from "../failures.ts";
import { sleep } from "../sdk/crypto.ts";
import { CallToken, callTransport, type CallTransport } from "./callAccess.ts";
import { callMembers, isCallEvent, toCallEvent } from "./callEvents.ts";
import { CallKeys } from "./callKeys.ts";
import { orderOf, type CallOrder, type OrderState } from "./callOrder.ts";
import { watchCameraLoad } from "./cameraLoad.ts";
import { deviceChoice } from "./deviceChoice.ts";
import { Gestures } from "./gestures.ts";
import { KeyExchange } from "./keyExchange.ts";
import { LocalMedia } from "./localMedia.ts";
import { MediaConnection, type CallResources } from "./mediaConnection.ts";
import { MissingSound } from "./missingSound.ts";
import { OtherSites } from "./otherSites.ts";
import { ParticipantList, type CallParticipant, type Listener } from "./participants.ts";
import { PUSH_TO_TALK, PushToTalk } from "./pushToTalk.ts";
import { logged } from "../../model/failureLog.ts";
import { loadMembers } from "../sdk/deviceTracking.ts";

const SLOT = { application: "m.call", id: "ROOM" };
/** How long the others ring. */
const RING_MS = 45_000;
/** After this time without a sign of life, the server removes the device from the call. */
const LEAVE_DELAY_MS = 15_000;
/** Hundreds of listeners send fewer signs of life. */
const LISTENER_DELAYS = { delayedLeaveEventDelayMs: 90_000, delayedLeaveEventRestartMs: 30_000 };
/** The longest time for which pictures wait for the keys. */
const KEYS_FIRST_MS = 3_000;
const SOUND_CHECK_INTERVAL_MS = 1_000;
const LEAVE_TIMEOUT_MS = 3_000;
const UPDATE_INTERVAL_MS = 60;
/** Shorter interruptions are not mentioned. */
const INTERRUPTION_SHOWN_AFTER_MS = 1_000;
/** How long the reason is shown before the call disappears. */
const ENDED_SHOWN_MS = 4_000;

export type EndReason = "declined" | "unanswered" | "over" | "ended" | "removed" | "elsewhere" | "failed";

export interface ActiveCallState {
    status: "joining" | "joined" | "reconnecting" | "ended";
    ended: EndReason | null;
    failure: FailureKind | null;
    /** This device's time when the call began. A direct call begins when it is answered. */
    since: number | null;
    participants: readonly CallParticipant[];
    listeners: readonly Listener[];
    /** The browser plays no sound until the user presses something. */
    soundBlocked: boolean;
    microphone: boolean;
    camera: boolean;
    screen: boolean;
}

export interface CallPlace {
    nodes: CallNodes;
    sites: Readable<SiteList | null>;
    roomId: string;
    /** A call between two people, which ends when one of them leaves. */
    direct: boolean;
}

const INITIAL: ActiveCallState = {
    status: "joining",
    ended: null,
    failure: null,
    since: null,
    participants: [],
    listeners: [],
    soundBlocked: false,
    microphone: false,
    camera: false,
    screen: false,
};

export class ActiveCall extends Store<ActiveCallState> {
    readonly gestures: Gestures;
    readonly talk: PushToTalk;
    readonly order: CallOrder;
    readonly roomId: string;
    readonly direct: boolean;
    /** Somebody was in the call already. */
    readonly answers: boolean;
    readonly #room: MatrixRoom;
    readonly #session: MatrixRTCSession;
    readonly #token: CallToken;
    readonly #keys: CallKeys | null;
    readonly #exchange: KeyExchange | null;
    /** Undefined if the call is not encrypted. */
    readonly trust: KeyExchange["trust"] | undefined;
    readonly #failover: CallFailover;
    readonly #otherSites: OtherSites;
    readonly #participants: ParticipantList;
    readonly #update = throttle(() => this.#refresh(), UPDATE_INTERVAL_MS);
    readonly #stops: (() => void)[] = [];
    /** The event with which this device invited the others. */
    #invitationId: string | null = null;
    #unanswered: ReturnType<typeof setTimeout> | undefined;
    #interruption: ReturnType<typeof setTimeout> | undefined;
    #connection: MediaConnection | null = null;
    #connected = false;
    #others = 0;
    #order: OrderState;

    constructor(
        private readonly sdk: MatrixClient,
        { nodes, sites, roomId, direct }: CallPlace,
        private readonly onClosed: () => void,
        readonly media = new LocalMedia(),
    ) {
        super(INITIAL);
        this.roomId = roomId;
        this.direct = direct;
        this.#room = sdk.getRoom(roomId)!;
        this.answers = callMembers(this.#room).some(({ userId }) => userId !== this.#room.myUserId);
        this.order = orderOf(sdk, this.#room);
        this.#order = this.order.getSnapshot();
        this.#session = MatrixRTCSession.sessionForSlot(sdk, this.#room, SLOT);
        // Everybody in the room can read unencrypted messages, so the call is no secret either.
        this.#keys = this.#room.hasEncryptionStateEvent() ? new CallKeys() : null;
        const sends = (): boolean => this.order.getSnapshot().role !== "listener";
        this.#exchange =
            this.#keys &&
            new KeyExchange(sdk, this.#room, this.#session, sends, (...key) => void this.#keys?.use(...key));
        this.trust = this.#exchange?.trust;
        this.#token = new CallToken(sdk, roomId);
        this.gestures = new Gestures(sdk, roomId, this.#session, this.#update);
        this.talk = new PushToTalk(sdk, this.#room, this.media, (message) => {
            if (this.#connected) this.#connection?.send(PUSH_TO_TALK, message);
        });
        const missingSound = new MissingSound((identity) => this.#exchange?.request(identity));
        this.#participants = new ParticipantList(this.#session, this.#room, this.gestures, this.order, missingSound);
        const resources: CallResources = {
            token: this.#token,
            media: this.media,
            keys: this.#keys?.startWorker() ?? null,
            keysSent: Promise.race([this.#exchange?.firstSent, sleep(KEYS_FIRST_MS)]),
            onChange: this.#update,
            onMessage: (topic, sender, message) => topic === PUSH_TO_TALK && this.talk.receive(sender, message),
        };
        this.#otherSites = new OtherSites(this.#session, sites, {
            ...resources,
            sdk,
            roomId,
            keys: this.#keys,
            order: this.order,
        });
        this.#failover = new CallFailover(browserRuntime(), nodes, {
            connect: (node) => {
                this.#connection = new MediaConnection(node, resources);
                return this.#connection;
            },
            onConnected: () => this.#onConnected(),
            onInterrupted: () => this.#onInterrupted(),
            isAnybodyMissing: () =>
                this.getSnapshot().participants.some((one) => one.line === "lost" && this.#isLocal(one.person.id)),
            isRefusal: (error) => toFailure(error).kind === "forbidden",
        });
        this.#listen();
    }

    /** Takes part in the call. Resolves when it has ended. */
    async join({ microphone, camera }: JoinOptions): Promise<void> {
        try {
            await this.order.reopen();
            const [transport] = await Promise.all([
                callTransport(this.sdk),
                this.#token.get(),
                loadMembers(this.#room),
            ]);
            if (this.#isEnded()) return;
            this.#announce(transport, camera);
            void this.#session.ensureRecalculateSessionMembers();
            this.#otherSites.update();
            if (this.talk.getSnapshot().enabled) void this.media.openMicrophone();
            else void this.setMicrophone(microphone);
            void this.setCamera(camera);
            const end = await this.#failover.run();
            if (end === "lost") this.#end("failed", "offline");
            else this.#end(end === "replaced" ? "elsewhere" : await this.#awaitReason());
        } catch (error) {
            const { kind } = toFailure(error);
            if (kind === "forbidden" && this.order.getSnapshot().rules.ended) this.#end("ended");
            else this.#end("failed", kind);
        }
    }

    /** Returns why the server no longer lets this user take part. */
    whyExpelled(): EndReason {
        return this.order.getSnapshot().rules.ended ? "ended" : "removed";
    }

    /** The media connection can end before the room's event with the reason has arrived. */
    async #awaitReason(): Promise<EndReason> {
        const isKnown = (): boolean => this.whyExpelled() === "ended" || this.#room.getMyMembership() !== "join";
        for (let tries = 0; tries < 20 && !isKnown() && !this.#isEnded(); tries++) await sleep(100);
        return this.whyExpelled();
    }

    /** Hangs up. The call disappears at once. */
    async leave(): Promise<void> {
        if (!this.#isEnded()) this.set({ ...this.getSnapshot(), status: "ended" });
        this.onClosed();
        await this.#release();
    }

    /** With push-to-talk, this asks for a turn or ends it. */
    async setMicrophone(on: boolean): Promise<void> {
        if (on && this.order.getSnapshot().role !== "speaker") return;
        if (this.talk.getSnapshot().enabled) this.talk.setPressed(on);
        else await this.media.setMicrophone(on);
    }

    setCamera(on: boolean): Promise<void> {
        return this.media.setCamera(on && this.order.getSnapshot().role !== "listener");
    }

    setScreen(on: boolean): Promise<void> {
        return this.media.setScreen(on && this.order.getSnapshot().role !== "listener");
    }

    /** Tells the room that this device takes part. The SDK also invites the others. */
    #announce(transport: CallTransport, video: boolean): void {
        const focus = { ...transport, livekit_alias: this.roomId };
        // Otherwise, other clients would expect this device at the server of the first participant.
        const spansServers = this.#room.getJoinedMembers().some((member) => !this.#isLocal(member.userId));
        this.#session.joinRTCSession(
            { userId: this.sdk.getSafeUserId(), deviceId: this.sdk.getDeviceId()!, memberId: crypto.randomUUID() },
            spansServers ? [] : [focus],
            spansServers ? focus : undefined,
            {
                callIntent: video ? "video" : "audio",
                notificationType: this.direct ? "ring" : "notification",
                notificationLifetimeMs: RING_MS,
                delayedLeaveEventDelayMs: LEAVE_DELAY_MS,
                ...(this.order.getSnapshot().role === "listener" && LISTENER_DELAYS),
                manageMediaKeys: false,
                // The call continues while the server cannot write.
                maximumNetworkErrorRetryCount: Number.POSITIVE_INFINITY,
            },
        );
    }

    #isLocal(userId: string): boolean {
        return serverOf(userId) === this.sdk.getDomain();
    }

    #listen(): void {
        const session = this.#session;
        session.on(MatrixRTCSessionEvent.MembershipsChanged, () => this.#onMembers());
        session.on(MatrixRTCSessionEvent.MembershipManagerError, (error) => this.#end("failed", toFailure(error).kind));
        session.on(MatrixRTCSessionEvent.DidSendCallNotification, ({ event_id }) => {
            this.#invitationId = event_id;
            if (this.direct) this.#unanswered = setTimeout(() => this.#others || this.#end("unanswered"), RING_MS);
        });
        this.#room.on(MatrixRoomEvent.Timeline, this.#onEvent);
        this.sdk.on(RoomStateEvent.Events, this.#onState);
        this.media.subscribe(() => this.#refresh());
        globalThis.addEventListener("pagehide", this.#onPageHidden);
        globalThis.addEventListener("click", this.#startSound);
        const timer = setInterval(this.#update, SOUND_CHECK_INTERVAL_MS);
        const camera = () => this.#connection?.room.localParticipant.getTrackPublication(Track.Source.Camera);
        this.#stops.push(
            () => clearInterval(timer),
            deviceChoice.subscribe(() => this.#useSpeaker()),
            this.order.subscribe(() => this.#onOrder()),
            watchCameraLoad(this.media, () => camera()?.track?.sender),
        );
    }

    /** No change of the rules switches anybody's microphone or camera on. */
    #onOrder(): void {
        const [{ role, rules }, before] = [this.order.getSnapshot(), this.#order];
        this.#order = this.order.getSnapshot();
        // The server would let a host in again whose connection breaks just now.
        if (rules.ended && !before.rules.ended) return this.#end("ended");
        if (role !== "speaker") void this.setMicrophone(false);
        else if (before.role !== "speaker" && this.gestures.of(null).hand)
            this.gestures.toggleHand().catch(logged("activeCall"));
        if (role === "listener") void Promise.all([this.setCamera(false), this.setScreen(false)]);
        this.#exchange?.update();
        this.#otherSites.update();
    }

    readonly #startSound = (): void => {
        if (!this.getSnapshot().soundBlocked) return;
        for (const room of this.#rooms()) room.startAudio().catch(logged("activeCall"));
    };

    #rooms(): LiveKitRoom[] {
        return [this.#connection?.room, ...this.#otherSites.rooms().values()].filter((room) => !!room);
    }

    /** The SDK's session manager does this, which is not part of the build. */
    readonly #onState = (event: MatrixEvent): void => {
        if (event.getRoomId() === this.roomId && [CALL_MEMBER, "m.room.member"].includes(event.getType()))
            void this.#session.ensureRecalculateSessionMembers();
    };

    readonly #onEvent = async (event: MatrixEvent, _room: unknown, isHistory?: boolean): Promise<void> => {
        if (isHistory) return;
        if (event.isEncrypted()) await this.sdk.decryptEventIfNeeded(event).catch(logged("activeCall"));
        this.gestures.receive(event);
        if (!this.direct || !isCallEvent(event) || event.getSender() === this.#room.myUserId) return;
        const declined = declinedInvitation(toCallEvent(event));
        if (declined && declined === this.#invitationId) this.#end("declined");
    };

    /** The page is closed: the server ends the participation at once, instead of after some seconds. */
    readonly #onPageHidden = (): void => {
        const { delayId } = this.#session;
        const path = "/_matrix/client/unstable/org.matrix.msc4140/delayed_events";
        if (delayId) navigator.sendBeacon(`${this.sdk.baseUrl}${path}/${encodeURIComponent(delayId)}/send`);
    };

    #useSpeaker(): void {
        const speaker = deviceChoice.getSnapshot().speaker ?? "";
        // Browsers that cannot change the speaker list none.
        for (const room of this.#rooms()) room.switchActiveDevice("audiooutput", speaker).catch(logged("activeCall"));
    }

    #onMembers(): void {
        const me = this.#room.myUserId;
        const before = this.#others;
        this.#others = this.#session.memberships.filter((member) => member.userId !== me).length;
        if (this.direct && before > 0 && this.#others === 0) this.#end("over");
        this.#exchange?.update();
        this.gestures.loadHands();
        this.#otherSites.update();
        this.#update();
    }

    #onConnected(): void {
        clearTimeout(this.#interruption);
        if (this.#isEnded()) return;
        this.#connected = true;
        this.set({ ...this.getSnapshot(), status: "joined" });
        this.#update();
    }

    #onInterrupted(): void {
        if (!this.#connected) return;
        this.#connected = false;
        const show = (): void => this.set({ ...this.getSnapshot(), status: "reconnecting" });
        this.#interruption = setTimeout(show, INTERRUPTION_SHOWN_AFTER_MS);
        this.#update();
    }

    #refresh(): void {
        if (this.#isEnded()) return;
        const media = this.media.getSnapshot();
        const room = this.#connected ? (this.#connection?.room ?? null) : null;
        this.talk.setHeldBack(room?.localParticipant.metadata === "waiting");
        this.set({
            ...this.getSnapshot(),
            listeners: this.#participants.listeners(),
            soundBlocked: this.#rooms().some((one) => !one.canPlaybackAudio),
            since:
                this.getSnapshot().since ?? (this.#connected && (!this.direct || this.#others > 0) ? Date.now() : null),
            participants: this.#participants.update(room, this.#otherSites.rooms(), media),
            microphone: media.microphone !== null && !media.muted,
            camera: media.camera !== null || media.preparingBlur,
            screen: media.screen !== null,
        });
    }

    #isEnded(): boolean {
        return this.getSnapshot().status === "ended";
    }

    /** Ends the call for a reason that the user has to know. */
    #end(ended: EndReason, failure: FailureKind | null = null): void {
        if (this.#isEnded()) return;
        this.set({ ...this.getSnapshot(), status: "ended", ended, failure });
        setTimeout(this.onClosed, ENDED_SHOWN_MS);
        void this.#release();
    }

    async #release(): Promise<void> {
        clearTimeout(this.#unanswered);
        clearTimeout(this.#interruption);
        this.#room.off(MatrixRoomEvent.Timeline, this.#onEvent);
        this.sdk.off(RoomStateEvent.Events, this.#onState);
        globalThis.removeEventListener("pagehide", this.#onPageHidden);
        globalThis.removeEventListener("click", this.#startSound);
        for (const stop of this.#stops.splice(0)) stop();
        this.#exchange?.stop();
        this.#failover.stop();
        this.#otherSites.stop();
        this.talk.stop();
        this.media.stop();
        this.#token.stop();
        await this.#session.leaveRoomSession(LEAVE_TIMEOUT_MS).catch(logged("activeCall", false));
        await this.#session.stop();
        this.#keys?.stop();
    }
}
