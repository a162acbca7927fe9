/** The connection of a call to one node. It is never repaired: after a failure, a new one replaces it. */
import {
    ConnectionState,
    DisconnectReason,
    Room,
    RoomEvent,
    Track,
    type Participant,
    type RemoteTrack,
    type RoomOptions,
} from "livekit-client";
import type { CallConnection, ConnectionEnd } from "../../continuity/callFailover.ts";
import { Failure, type FailureKind } from "../failures.ts";
import { socketUrl, type CallToken } from "./callAccess.ts";
import type { KeyWorker } from "./callKeys.ts";
import { connectionFailure } from "./connectionFailure.ts";
import { deviceChoice } from "./deviceChoice.ts";
import type { LocalMedia, MediaSourceName } from "./localMedia.ts";
import { TrackPublisher } from "./trackPublisher.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

const ENDS: Partial<Record<DisconnectReason, ConnectionEnd>> = {
    [DisconnectReason.DUPLICATE_IDENTITY]: "replaced",
    [DisconnectReason.PARTICIPANT_REMOVED]: "removed",
};

/** Even a silent microphone sends a packet every 400 ms. */
const AUDIBLE_MS = 500;
const CHECK_INTERVAL_MS = 500;
/** The server confirms voice packets at once. After this number of checks without any packet from it, the path is broken. */
const UNANSWERED_CHECKS_MAX = 5;

const CHANGES = [
    RoomEvent.ParticipantConnected,
    RoomEvent.ParticipantDisconnected,
    RoomEvent.TrackSubscribed,
    RoomEvent.TrackUnsubscribed,
    RoomEvent.TrackMuted,
    RoomEvent.TrackUnmuted,
    RoomEvent.TrackStreamStateChanged,
    RoomEvent.ActiveSpeakersChanged,
    RoomEvent.ConnectionQualityChanged,
    RoomEvent.ParticipantMetadataChanged,
    RoomEvent.AudioPlaybackStatusChanged,
] as const;

/** What all connections of a call share. */
export interface CallResources {
    token: Pick<CallToken, "get" | "discard">;
    /** Null at other sites, where this device only listens. */
    media: LocalMedia | null;
    /** Null in rooms without encryption. */
    keys: KeyWorker | null;
    /** Pictures wait for this, because encoding them would delay the keys. */
    keysSent?: Promise<unknown>;
    /** Whose voice and messages count. By default, everybody's. */
    accepts?(participant: Participant): boolean;
    onChange(): void;
    onMessage(topic: string, sender: string, message: string): void;
}

export class MediaConnection implements CallConnection {
    readonly room: Room;
    readonly ended: Promise<ConnectionEnd>;
    /** Why `open` has failed, if that is known. */
    failure: FailureKind | null = null;
    readonly #publishers: TrackPublisher[] = [];
    readonly #voices = new Set<RemoteTrack>();
    readonly #timer = setInterval(() => this.#checkMediaPath(), CHECK_INTERVAL_MS);
    readonly #stopFollowingChoice = deviceChoice.subscribe(() => this.#selectSpeaker());
    #end: (why: ConnectionEnd) => void = () => undefined;
    #closed = false;
    #isSignalling = false;
    #traffic = { packetsSent: 0, bytesReceived: 0, unansweredChecks: 0 };

    constructor(
        private readonly node: string,
        private readonly call: CallResources,
    ) {
        const { speaker } = deviceChoice.getSnapshot();
        const options: RoomOptions = {
            adaptiveStream: true,
            dynacast: true,
            audioOutput: speaker ? { deviceId: speaker } : undefined,
            publishDefaults: { videoCodec: "vp8", dtx: true, red: false, simulcast: true },
            // LiveKit's client would return to the same node.
            reconnectPolicy: { nextRetryDelayInMs: () => null },
            disconnectOnPageLeave: false,
        };
        this.room = call.keys?.createRoom(options) ?? new Room(options);
        this.ended = new Promise((resolve) => {
            this.#end = resolve;
        });
        this.room
            .on(RoomEvent.TrackSubscribed, (track, _publication, sender) => this.#play(track, sender))
            .on(RoomEvent.TrackUnsubscribed, (track) => this.#voices.delete(track) && track.detach())
            .on(RoomEvent.Disconnected, (reason) => this.#end((reason && ENDS[reason]) || "lost"))
            .on(RoomEvent.DataReceived, (bytes, sender, _kind, topic) => {
                if (!sender || !topic || call.accepts?.(sender) === false) return;
                call.onMessage(topic, sender.identity, new TextDecoder().decode(bytes));
            })
            // LiveKit's client leaves a speaker that is unplugged, but does not return to it.
            .on(RoomEvent.MediaDevicesChanged, () => deviceChoice.getSnapshot().speaker && this.#selectSpeaker())
            // The voice is negotiated while the media connection is being established.
            .once(RoomEvent.SignalConnected, () => {
                this.#isSignalling = true;
                this.#publish("microphone");
            });
        for (const event of CHANGES) this.room.on(event, call.onChange);
        this.room.on(RoomEvent.ParticipantPermissionsChanged, () => this.updateVoices());
    }

    async open(): Promise<void> {
        if (this.call.keys) await this.room.setE2EEEnabled(true);
        const token = await this.call.token.get();
        if (this.#closed) return;
        try {
            await this.room.connect(socketUrl(this.node), token);
        } catch (error) {
            if ((error as { status?: number }).status === 401) this.call.token.discard();
            if (this.#closed) throw error;

            logFailure("mediaConnection", error);
            this.failure = this.#isSignalling ? "call-media" : await connectionFailure(error, this.node, token);
            throw new Failure(this.failure);
        }
        void Promise.resolve(this.call.keysSent).then(() => {
            for (const name of ["camera", "screen", "screenSound"] as const) this.#publish(name);
        });
    }

    /** Sends a message to all participants. It is lost if the connection fails. */
    send(topic: string, message: string): void {
        const bytes = new TextEncoder().encode(message);
        this.room.localParticipant.publishData(bytes, { topic, reliable: true }).catch(logged("mediaConnection"));
    }

    /** Call this when `accepts` may return another result. */
    updateVoices(): void {
        for (const sender of this.room.remoteParticipants.values())
            for (const { track } of sender.audioTrackPublications.values()) if (track) this.#play(track, sender);
    }

    isAudible(): boolean {
        const now = performance.timeOrigin + performance.now();
        const sources = [...this.#voices].flatMap((voice) => voice.receiver?.getSynchronizationSources() ?? []);
        return sources.some(({ timestamp }) => Math.abs(now - timestamp) < AUDIBLE_MS);
    }

    close(): void {
        this.#closed = true;
        clearInterval(this.#timer);
        this.#stopFollowingChoice();
        // A room that closes tells the encryption worker to forget its tracks, which the next room may already receive.
        this.room.removeAllListeners();
        for (const publisher of this.#publishers) publisher.stop();
        for (const voice of this.#voices) voice.detach();
        this.room.disconnect().catch(logged("mediaConnection"));
    }

    #selectSpeaker(): void {
        const use = (id: string): Promise<boolean> => this.room.switchActiveDevice("audiooutput", id);

        // Browsers that cannot change the speaker list none.
        use(deviceChoice.getSnapshot().speaker ?? "")
            .catch(() => use(""))
            .catch(logged("mediaConnection"));
    }

    /** When the network changes, LiveKit's client would wait ten more seconds for the old path to recover. */
    #checkMediaPath(): void {
        const { state, engine } = this.room;
        if (state !== ConnectionState.Connected) return;
        if (engine.pcManager?.publisher.getICEConnectionState() === "disconnected") this.#end("lost");
        else this.#checkTraffic().catch(logged("mediaConnection"));
    }

    /** Browsers need more than five seconds to notice a broken path. */
    async #checkTraffic(): Promise<void> {
        const microphone = this.room.localParticipant.getTrackPublication(Track.Source.Microphone);
        const report = await microphone?.track?.sender?.getStats();
        const now = { ...this.#traffic, packetsSent: 0, bytesReceived: 0 };
        report?.forEach((entry) => {
            if (entry.type === "outbound-rtp") now.packetsSent += entry.packetsSent;
            if (entry.type === "candidate-pair") now.bytesReceived += entry.bytesReceived;
        });
        if (now.bytesReceived === 0 || now.bytesReceived !== this.#traffic.bytesReceived) now.unansweredChecks = 0;
        else if (now.packetsSent > this.#traffic.packetsSent) now.unansweredChecks += 1;
        this.#traffic = now;
        if (now.unansweredChecks >= UNANSWERED_CHECKS_MAX) this.#end("lost");
    }

    #publish(name: MediaSourceName): void {
        if (this.#closed || !this.call.media || this.room.localParticipant.permissions?.canPublish === false) return;
        const failed = (): void => this.#end("lost");
        this.#publishers.push(new TrackPublisher(this.room.localParticipant, this.call.media, name, failed));
    }

    #play(track: RemoteTrack, sender: Participant): void {
        if (track.kind !== Track.Kind.Audio) return;
        if (this.call.accepts?.(sender) === false) {
            if (this.#voices.delete(track)) track.detach();
            return;
        }
        if (this.#voices.has(track)) return;
        this.#voices.add(track);
        track.attach();
    }
}
