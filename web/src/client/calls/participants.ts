/** The participants of a call, as views show them. */
import type { Room as MatrixRoom } from "matrix-js-sdk";
import type { MatrixRTCSession } from "matrix-js-sdk/lib/matrixrtc/MatrixRTCSession";
import { ConnectionQuality, Track, type Participant, type Room } from "livekit-client";
import { serverOf } from "../../model/sites.ts";
import type { Person } from "../../model/timeline.ts";
import { personOf } from "../events/eventToItem.ts";
import type { CallOrder } from "./callOrder.ts";
import type { Gesture, Gestures } from "./gestures.ts";
import type { HoldNotices } from "./holdNotices.ts";
import type { LocalMediaState } from "./localMedia.ts";
import type { MissingSound } from "./missingSound.ts";

/** A picture that a view can show. */
export interface Picture {
    /** Shows the picture in an element. Returns a function that removes it. */
    attach(element: HTMLVideoElement): () => void;
}

export interface CallParticipant extends Gesture {
    /** The device: somebody can take part with several. */
    id: string;
    person: Person;
    own: boolean;
    speaking: boolean;
    muted: boolean;
    /** They have put the call on hold. */
    holding: boolean;
    camera: Picture | null;
    screen: Picture | null;
    /** The microphone is on, but nothing of it is played. */
    soundMissing: boolean;
    /** This device's line is too thin for the participant's pictures. */
    paused: boolean;
    /** The connection of this participant is bad, or broken. "unreachable": this client cannot connect to their server. */
    line: "good" | "weak" | "lost" | "unreachable";
}

/** Somebody who only listens, in a call in which presenters speak. */
export type Listener = Pick<CallParticipant, "id" | "person" | "own" | "hand">;

const pictures = new WeakMap<Track | MediaStreamTrack, Picture>();

/** The same object for each track, so that views do not attach it again. */
function pictureOf(participant: Participant, source: Track.Source): Picture | null {
    const publication = participant.getTrackPublication(source);
    const track = publication?.track;
    if (!track || publication.isMuted) return null;
    let picture = pictures.get(track);
    if (!picture) {
        picture = {
            attach: (element) => {
                track.attach(element);
                return () => void track.detach(element);
            },
        };
        pictures.set(track, picture);
    }
    return picture;
}

export function userIdOf(participant: Participant, session: MatrixRTCSession): string {
    const { identity } = participant;
    const member = session.memberships.find((one) => one.rtcBackendIdentity === identity);
    return member?.userId ?? identity.slice(0, identity.lastIndexOf(":"));
}

/** Whether a participant is played and shown at another site. A site cannot present people who are not its own. */
export function publishesAt(server: string, participant: Participant, session: MatrixRTCSession): boolean {
    return participant.permissions?.canPublish !== false && serverOf(userIdOf(participant, session)) === server;
}

const LINES: Partial<Record<ConnectionQuality, CallParticipant["line"]>> = {
    [ConnectionQuality.Poor]: "weak",
    [ConnectionQuality.Lost]: "lost",
};

/** The picture of this device, which does not depend on a connection. */
function ownPicture(track: MediaStreamTrack | null): Picture | null {
    if (!track) return null;
    const picture = pictures.get(track) ?? {
        attach: (element: HTMLVideoElement) => {
            element.srcObject = new MediaStream([track]);
            return () => {
                element.srcObject = null;
            };
        },
    };
    pictures.set(track, picture);
    return picture;
}

/** Remembers the participants, so that those who change to another node keep their place. */
export class ParticipantList {
    readonly #others = new Map<string, CallParticipant>();

    constructor(
        private readonly session: MatrixRTCSession,
        private readonly room: MatrixRoom,
        private readonly gestures: Gestures,
        private readonly order: CallOrder,
        private readonly missingSound: MissingSound,
        private readonly holds: HoldNotices,
    ) {}

    /** The media server does not tell who listens, so they are taken from the room. */
    listeners(): Listener[] {
        return this.session.memberships
            .filter(({ userId }) => this.order.roleOf(userId) === "listener")
            .map(({ rtcBackendIdentity: id, userId, eventId }) => ({
                id,
                person: personOf(this.room, userId),
                own: userId === this.room.myUserId,
                hand: this.gestures.ofMembership(eventId).hand,
            }));
    }

    /**
     * Returns all participants in the order of their arrival, and this user last. `call` is null between connections, as
     * are those to other sites.
     */
    update(call: Room | null, sites: ReadonlyMap<string, Room | null>, media: LocalMediaState): CallParticipant[] {
        const home = serverOf(this.room.myUserId);
        const present = new Map<string, Participant>();
        // People of other servers are connected too, but only listen.
        for (const [id, one] of call?.remoteParticipants ?? [])
            if (one.permissions?.canPublish !== false) present.set(id, one);
        for (const [server, room] of sites) {
            for (const [id, one] of room?.remoteParticipants ?? [])
                if (publishesAt(server, one, this.session)) present.set(id, one);
        }
        const seen = this.session.memberships.filter(({ userId }) => this.order.roleOf(userId) !== "listener");
        const members = new Map(seen.map((member) => [member.rtcBackendIdentity, member.userId]));
        const absent = {
            speaking: false,
            holding: false,
            soundMissing: false,
            camera: null,
            screen: null,
            paused: false,
            reaction: null,
        };
        for (const [id, one] of this.#others) {
            if (present.has(id)) continue;
            if (members.has(id)) this.#others.set(id, { ...one, ...absent, line: call ? "lost" : one.line });
            else this.#others.delete(id);
        }
        for (const [id, userId] of members) {
            if (serverOf(userId) === home || present.has(id)) continue;
            const line = sites.has(serverOf(userId)) ? "lost" : "unreachable";
            const person = personOf(this.room, userId);
            this.#others.set(id, { id, person, own: false, muted: false, ...this.gestures.of(id), ...absent, line });
        }
        const isLineThin = call?.localParticipant.connectionQuality === ConnectionQuality.Poor;
        for (const [id, one] of present) this.#others.set(id, this.#describe(one, isLineThin));
        const own: CallParticipant = {
            id: "own",
            person: personOf(this.room, this.room.myUserId),
            own: true,
            speaking: call?.localParticipant.isSpeaking ?? false,
            muted: media.muted || !media.microphone,
            holding: false,
            camera: ownPicture(media.camera),
            screen: ownPicture(media.screen),
            paused: false,
            soundMissing: false,
            line: "good",
            ...this.gestures.of(null),
        };
        return this.order.getSnapshot().role === "listener"
            ? [...this.#others.values()]
            : [...this.#others.values(), own];
    }

    #describe(one: Participant, isLineThin: boolean): CallParticipant {
        return {
            id: one.identity,
            person: personOf(this.room, userIdOf(one, this.session)),
            own: false,
            speaking: one.isSpeaking,
            muted: !one.isMicrophoneEnabled,
            holding: this.holds.isHolding(one.identity),
            soundMissing: this.missingSound.check(one, isLineThin),
            camera: pictureOf(one, Track.Source.Camera),
            screen: pictureOf(one, Track.Source.ScreenShare),
            paused: [...one.videoTrackPublications.values()].some(
                ({ track, isMuted }) => !isMuted && track?.streamState === Track.StreamState.Paused,
            ),
            line: LINES[one.connectionQuality] ?? "good",
            ...this.gestures.of(one.identity),
        };
    }
}
