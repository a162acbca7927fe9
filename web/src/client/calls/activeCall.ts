/**
 * A call in which this device takes part. Loaded with the first call.
 *
 * It connects the membership in the room, the keys, the media connection and the devices. What they observe goes through
 * `report` to the state machine of `model/callState.ts`, which alone decides the phase of the call and its end.
 */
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
import { CALL_MEMBER, type JoinOptions } from "../../model/calls.ts";
import {
    initialState,
    phaseOf,
    RING_MS,
    toneOf,
    transition,
    type CallPhase,
    type CallState,
    type CallStateEvent,
    type CallTone,
    type EndReason,
} from "../../model/callState.ts";
import { serverOf, type SiteList } from "../../model/sites.ts";
import { Store, throttle, type Readable } from "../../model/store.ts";
import { toFailure, type FailureKind } from "../failures.ts";
import { sleep } from "../sdk/crypto.ts";
import { readUnstableMembers } from "../sdk/stickyMembers.ts";
import { CallToken, callTransport, type CallTransport } from "./callAccess.ts";
import { CallKeys } from "./callKeys.ts";
import { orderOf, type CallOrder, type OrderState } from "./callOrder.ts";
import { callsForbiddenBy } from "./callPolicy.ts";
import { watchCameraLoad } from "./cameraLoad.ts";
import { Gestures } from "./gestures.ts";
import { HOLD, holdNotice, HoldNotices } from "./holdNotices.ts";
import { KeyExchange } from "./keyExchange.ts";
import { sendScheduledLeave, withLeaveReasons } from "./leaving.ts";
import { LocalMedia } from "./localMedia.ts";
import { MediaConnection, type CallResources } from "./mediaConnection.ts";
import { MissingSound } from "./missingSound.ts";
import { OtherSites } from "./otherSites.ts";
import { guardPage } from "./pageGuard.ts";
import { ParticipantList, type CallParticipant, type Listener } from "./participants.ts";
import { Peer } from "./peer.ts";
import { PUSH_TO_TALK, PushToTalk } from "./pushToTalk.ts";
import { logged } from "../../model/failureLog.ts";
import { loadMembers } from "../sdk/deviceTracking.ts";

const SLOT = { application: "m.call", id: "ROOM" };
/** After this time without a sign of life, the server removes the device from the call. */
const LEAVE_DELAY_MS = 15_000;
/** Hundreds of listeners send fewer signs of life. */
const LISTENER_DELAYS = { delayedLeaveEventDelayMs: 90_000, delayedLeaveEventRestartMs: 30_000 };
/** The longest time for which pictures wait for the keys. */
const KEYS_FIRST_MS = 3_000;
const TICK_MS = 1_000;
const LEAVE_TIMEOUT_MS = 3_000;
const UPDATE_INTERVAL_MS = 60;
/** How long the reason is shown before the call disappears. A failure stays until the user closes it. */
const ENDED_SHOWN_MS = 4_000;

export type { EndReason };

export interface ActiveCallState {
    phase: CallPhase;
    tone: CallTone | null;
    /** The connection of this device. */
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
    phase: "joining",
    tone: null,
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
    startsMuted = false;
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
    readonly #holds = new HoldNotices();
    /** Null in the call of a group. */
    readonly #peer: Peer | null;
    readonly #lifetime = new AbortController();
    readonly #nodes: CallNodes;
    #state: CallState;
    #released: Promise<void> | null = null;
    #connection: MediaConnection | null = null;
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
        this.#nodes = nodes;

        this.#peer = direct ? new Peer(sdk, this.#room, (event) => this.report(event)) : null;
        const side = this.#peer?.isInCall() ? "answering" : "outgoing";
        this.#state = initialState(direct ? side : "group", performance.now());

        this.order = orderOf(sdk, this.#room);
        this.#order = this.order.getSnapshot();
        readUnstableMembers();
        this.#session = MatrixRTCSession.sessionForSlot(direct ? withLeaveReasons(sdk, roomId) : sdk, this.#room, SLOT);
        // Everybody in the room can read unencrypted messages, so the call is no secret either.
        this.#keys = this.#room.hasEncryptionStateEvent() ? new CallKeys() : null;
        const sends = (): boolean => this.order.getSnapshot().role !== "listener";
        this.#exchange =
            this.#keys &&
            new KeyExchange(sdk, this.#room, this.#session, sends, (...key) => void this.#keys?.use(...key));
        this.trust = this.#exchange?.trust;
        this.#token = new CallToken(sdk, roomId);
        this.gestures = new Gestures(sdk, roomId, this.#session, this.#update);
        this.talk = new PushToTalk(sdk, this.#room, this.media, (message) => this.#send(PUSH_TO_TALK, message));
        const missingSound = new MissingSound((identity) => this.#state.held || this.#exchange?.request(identity));
        this.#participants = new ParticipantList(
            this.#session,
            this.#room,
            this.gestures,
            this.order,
            missingSound,
            this.#holds,
        );

        const resources: CallResources = {
            token: this.#token,
            media: this.media,
            keys: this.#keys?.startWorker() ?? null,
            keysSent: Promise.race([this.#exchange?.firstSent, sleep(KEYS_FIRST_MS)]),
            onChange: this.#update,
            accepts: () => !this.#state.held,
            onMessage: (topic, sender, message) => {
                if (topic === PUSH_TO_TALK) this.talk.receive(sender, message);
                if (topic === HOLD) this.#holds.receive(sender, message);
            },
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
            onConnected: () => this.#onLine("connected"),
            onInterrupted: () => this.#onLine("interrupted"),
            isAnybodyMissing: () =>
                this.getSnapshot().participants.some((one) => one.line === "lost" && this.#isLocal(one.person.id)),
            isRefusal: (error) => ["forbidden", "calls-forbidden"].includes(toFailure(error).kind),
            isOverload: (error) => toFailure(error).kind === "call-overload",
        });

        this.#listen();
        this.report({ type: "tick" });
    }

    /** Takes part in the call. Resolves when it has ended. */
    async join({ microphone, camera, announce }: JoinOptions): Promise<void> {
        this.startsMuted = !microphone;

        try {
            await this.order.reopen();
            const [transport] = await Promise.all([
                callTransport(this.sdk),
                this.#token.get(),
                loadMembers(this.#room),
            ]);
            if (this.#isEnded()) return;
            this.#announce(transport, camera, announce);
            void this.#session.ensureRecalculateSessionMembers();
            this.#otherSites.update();
            if (this.talk.getSnapshot().enabled) void this.media.openMicrophone();
            else void this.setMicrophone(microphone);
            void this.setCamera(camera);

            const end = await this.#failover.run();
            if (end === "lost") this.#fail((this.#nodes.current && this.#connection?.failure) || "call-no-server");
            else if (end === "replaced") this.#end("elsewhere");
            else await this.#onExpelled();
        } catch (error) {
            const { kind } = toFailure(error);
            if (kind === "forbidden" && this.order.getSnapshot().rules.ended) this.#end("ended");
            else this.#fail(kind === "offline" ? "call-no-server" : kind);
        }
    }

    /** Passes an event to the state machine. `details` are published together with the new state. */
    report(event: CallStateEvent, details: Partial<ActiveCallState> = {}): void {
        if (this.#isEnded()) return;
        this.#state = transition(this.#state, event, performance.now());

        const { end, line } = this.#state;
        const phase = phaseOf(this.#state);
        const ended = end === "left" || end === "moved" ? null : end;
        const joining = line === "connecting" || line === "delayed" ? "joining" : "joined";
        const status = phase === "ended" || phase === "reconnecting" ? phase : joining;
        const state = { ...this.getSnapshot(), ...details, phase, status, ended } as const;

        // The call to a phone is a meeting, and begins when the phone enters it.
        const awaitsPhone = this.order.isPhoneCall && state.participants.every((one) => one.own);
        const since = state.since ?? (phase === "connected" && !awaitsPhone ? Date.now() : null);
        this.set({ ...state, since, tone: phase === "connected" && !since ? null : toneOf(this.#state) });
        if (!end) return;

        this.#released = this.#release();
        if (end !== "failed" && end !== "lost") setTimeout(this.onClosed, ENDED_SHOWN_MS);
    }

    /** Returns why the server no longer lets this user take part. */
    whyExpelled(): EndReason {
        return this.order.getSnapshot().rules.ended ? "ended" : "removed";
    }

    /**
     * The media connection can end, or the membership be refused, before the room's event with the reason has arrived.
     * `failure` is reported if there is no such reason.
     */
    async #onExpelled(failure?: FailureKind): Promise<void> {
        const isKnown = (): boolean => this.whyExpelled() === "ended" || this.#room.getMyMembership() !== "join";
        for (let tries = 0; tries < 20 && !isKnown() && !this.#isEnded(); tries++) await sleep(100);

        const isForbidden = !isKnown() && (await callsForbiddenBy(this.sdk, this.roomId).catch(logged("activeCall")));
        if (isForbidden) this.#fail("calls-forbidden");
        else if (failure && !isKnown()) this.#fail(failure);
        else this.#end(this.whyExpelled());
    }

    /** Hangs up. The call disappears at once. */
    async leave(reason: "left" | "moved" = "left"): Promise<void> {
        this.report({ type: "end", reason });
        this.onClosed();
        await this.#released;
    }

    /** On hold, this device neither sends nor plays anything of the call. */
    setHeld(held: boolean): void {
        if (held === this.#state.held) return;
        this.report({ type: "hold", held });
        if (this.#isEnded()) return;

        this.talk.setPressed(false);
        this.media.setHeld(held);
        this.#connection?.updateVoices();
        this.#otherSites.update();
        this.#sendHoldNotice();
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
    #announce(transport: CallTransport, video: boolean, announce: JoinOptions["announce"]): void {
        const focus = { ...transport, livekit_alias: this.roomId };
        const notification = announce ?? (this.direct ? "ring" : "notification");

        this.#session.join(
            { userId: this.sdk.getSafeUserId(), deviceId: this.sdk.getDeviceId()!, memberId: crypto.randomUUID() },
            [focus],
            {
                callIntent: video ? "video" : "audio",
                notificationType: notification === "none" ? undefined : notification,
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
        session.on(MatrixRTCSessionEvent.MembershipManagerError, (error) => {
            const { kind } = toFailure((error instanceof Error && error.cause) || error);
            const isRemoval = kind === "forbidden" && this.getSnapshot().since !== null;
            void this.#onExpelled(isRemoval ? undefined : kind);
        });
        session.on(MatrixRTCSessionEvent.DidSendCallNotification, ({ event_id }) => {
            if (this.#peer) this.#peer.invitationId = event_id;
        });
        this.#room.on(MatrixRoomEvent.Timeline, this.#onEvent);
        this.sdk.on(RoomStateEvent.Events, this.#onState);
        this.media.subscribe(() => this.#refresh());

        const { signal } = this.#lifetime;
        guardPage(signal);
        addEventListener("pagehide", () => session.delayId && sendScheduledLeave(this.sdk, session.delayId), {
            signal,
        });
        addEventListener("click", this.#startSound, { signal });

        const timer = setInterval(() => this.#tick(), TICK_MS);
        const camera = () => this.#connection?.room.localParticipant.getTrackPublication(Track.Source.Camera);
        const stops = [
            () => clearInterval(timer),
            this.order.subscribe(() => this.#onOrder()),
            watchCameraLoad(this.media, () => camera()?.track?.sender),
        ];
        for (const stop of stops) signal.addEventListener("abort", stop);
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
        this.#peer?.receive(event);
    };

    #onMembers(): void {
        const isMember = this.#session.memberships.some(({ userId }) => userId === this.#room.myUserId);
        if (isMember) this.report({ type: "announced" });
        // At once: after a gap, the SDK would otherwise rejoin a call that the peer has ended.
        if (this.#peer) this.#refresh();

        this.#exchange?.update();
        this.gestures.loadHands();
        this.#otherSites.update();
        this.#update();
    }

    #onLine(type: "connected" | "interrupted"): void {
        this.report({ type });
        if (this.#connection?.failure === "call-overload") this.report({ type: "delayed" });
        this.#update();
    }

    #tick(): void {
        if (this.#state.held) this.#sendHoldNotice();
        this.#refresh();
        this.report({ type: "tick" });
    }

    #sendHoldNotice(): void {
        if (this.order.getSnapshot().role !== "listener") this.#send(HOLD, holdNotice(this.#state.held));
    }

    #send(topic: string, message: string): void {
        if (this.#state.line === "up") this.#connection?.send(topic, message);
    }

    #refresh(): void {
        if (this.#isEnded()) return;

        const room = this.#state.line === "up" ? (this.#connection?.room ?? null) : null;
        this.talk.setHeldBack(room?.localParticipant.metadata === "waiting");

        const media = this.media.getSnapshot();
        const participants = this.#participants.update(room, this.#otherSites.rooms(), media);
        const presence = this.#peer?.presence(participants);
        this.report(presence ? { type: "peer", presence } : { type: "tick" }, {
            participants,
            listeners: this.#participants.listeners(),
            soundBlocked: this.#rooms().some((one) => !one.canPlaybackAudio),
            microphone: media.microphone !== null && !media.muted,
            camera: media.camera !== null || media.preparingBlur,
            screen: media.screen !== null,
        });
    }

    #isEnded(): boolean {
        return this.#state.end !== null;
    }

    #end(reason: EndReason): void {
        this.report({ type: "end", reason });
    }

    #fail(failure: FailureKind): void {
        this.report({ type: "failed" }, { failure });
    }

    async #release(): Promise<void> {
        this.#lifetime.abort();
        this.#room.off(MatrixRoomEvent.Timeline, this.#onEvent);
        this.sdk.off(RoomStateEvent.Events, this.#onState);
        this.#peer?.stop();
        this.#exchange?.stop();
        this.#failover.stop();
        this.#otherSites.stop();
        this.talk.stop();
        this.media.stop();
        this.#token.stop();
        await this.#session.leave(LEAVE_TIMEOUT_MS).catch(logged("activeCall", false));
        await this.#session.stop();
        this.#keys?.stop();
    }
}
