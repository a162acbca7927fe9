/** The visit of a guest, from asking to join until the end. Nothing of it is stored in the browser. */
import { createClient, HttpApiEvent, MatrixEventEvent, RoomEvent, type MatrixClient, type Room } from "matrix-js-sdk";
import type { CallNodes } from "../../continuity/callFailover.ts";
import { Store, WritableStore } from "../../model/store.ts";
import type { Person } from "../../model/timeline.ts";
import { ActiveCall, type EndReason } from "../calls/activeCall.ts";
import { preloadKeyWorker } from "../calls/callKeys.ts";
import type { LocalMedia } from "../calls/localMedia.ts";
import { uploadDeviceKeys } from "../sdk/deviceKeyUpload.ts";
import { cryptoOf } from "../sdk/internals.ts";
import { withholdFromTelephones } from "../sdk/telephoneKeys.ts";
import { toFailure, type FailureKind } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import { preloadCrypto } from "../preload.ts";
import { withFailure } from "../request.ts";
import { personOf } from "../events/eventToItem.ts";
import { presentForm } from "../events/presentForm.ts";
import { registerGuest } from "../calls/meetingsApi.ts";
import { admission, persistently } from "./entering.ts";
import { plainText } from "../../model/plainText.ts";
import { logged } from "../../model/failureLog.ts";

const MESSAGES_MAX = 200;

export type VisitState =
    | { stage: "asking" | "waiting" }
    | { stage: "call"; call: ActiveCall }
    /** `closed`: the link no longer lets anybody in. */
    | { stage: "over"; why: EndReason | "left" | "denied" | "closed"; failure?: FailureKind | null };

export interface ChatMessage {
    id: string;
    sender: Person;
    /** Null for a file, and for what cannot be decrypted. */
    text: string | null;
}

export class GuestVisit extends Store<VisitState> {
    readonly messages = new WritableStore<readonly ChatMessage[]>([]);
    readonly #stop = new AbortController();
    #sdk: MatrixClient | null = null;
    #room: Room | null = null;

    constructor(
        private readonly nodes: CallNodes,
        /** The devices stay open from the preview on, so that the browser asks only once. */
        private readonly media: LocalMedia,
    ) {
        super({ stage: "asking" });
    }

    async start(code: string, name: string): Promise<void> {
        const { signal } = this.#stop;
        try {
            const guest = { code, name, transaction_id: crypto.randomUUID() };
            // The host sees the guest only once nothing else has to come from this node.
            await Promise.all([preloadKeyWorker(), preloadCrypto()]);
            const session = await persistently(() => registerGuest(guest), signal);
            const sdk = await this.#startClient(session.user_id, session.device_id, session.access_token);
            if (signal.aborted) return this.#signOut();
            this.set({ stage: "waiting" });
            this.#join(sdk, await admission(sdk, session.room_id, signal));
        } catch (error) {
            const { kind } = toFailure(error);
            if (kind === "forbidden" && this.getSnapshot().stage === "waiting") this.#end({ why: "denied" });
            else
                this.#end(
                    kind === "forbidden" || kind === "not-found" ? { why: "closed" } : { why: "failed", failure: kind },
                );
        }
    }

    leave = (): void => this.#end({ why: "left" });

    async send(text: string): Promise<void> {
        const room = this.#room;
        if (room) await withFailure(async () => this.#sdk?.sendTextMessage(room.roomId, text));
    }

    async #startClient(userId: string, deviceId: string, accessToken: string): Promise<MatrixClient> {
        const sdk = createClient({ baseUrl: baseUrl(), userId, deviceId, accessToken, fetchFn: networkFetch });
        this.#sdk = sdk;
        addEventListener("pagehide", this.leave, { signal: this.#stop.signal });
        sdk.setGuest(true);
        sdk.on(HttpApiEvent.SessionLoggedOut, () => this.#end({ why: this.#whyClosed() }));
        await sdk.initRustCrypto({ useIndexedDB: false });
        withholdFromTelephones(cryptoOf(sdk));
        await uploadDeviceKeys(sdk);
        await sdk.startClient();
        return sdk;
    }

    #join(sdk: MatrixClient, room: Room): void {
        this.#room = room;
        room.on(RoomEvent.Timeline, this.#readMessages).on(RoomEvent.Redaction, this.#readMessages);
        room.on(RoomEvent.LocalEchoUpdated, this.#readMessages);
        sdk.on(MatrixEventEvent.Decrypted, this.#readMessages).on(MatrixEventEvent.Replaced, this.#readMessages);
        const place = { nodes: this.nodes, sites: new WritableStore(null), roomId: room.roomId, direct: false };
        const call = new ActiveCall(sdk, place, () => undefined, this.media);
        call.subscribe(() => {
            const { status, ended, failure } = call.getSnapshot();
            if (status === "ended") this.#end({ why: ended ?? "left", failure });
        });
        this.set({ stage: "call", call });
        const { camera, preparingBlur } = this.media.getSnapshot();
        void call.join({ microphone: true, camera: camera !== null || preparingBlur });
    }

    readonly #readMessages = (): void => {
        const room = this.#room;
        if (!room) return;
        const messages: ChatMessage[] = [];
        for (const event of room.getLiveTimeline().getEvents()) {
            // A message that was not sent stays in the field.
            if (event.getType() !== "m.room.message" || event.status !== null) continue;
            const form = presentForm(room, event);
            if (form.state === "deleted" || form.state === "expired" || event.isRelation("m.replace")) continue;
            const { msgtype, body, formatted_body } = form.state === "readable" ? form.content : {};
            const isText = ["m.text", "m.notice", "m.emote"].includes(String(msgtype)) && typeof body === "string";
            const sender = personOf(room, event.getSender() ?? "");
            messages.push({ id: event.getId() ?? "", sender, text: isText ? plainText(body, formatted_body) : null });
        }
        this.messages.set(messages.slice(-MESSAGES_MAX));
    };

    #whyClosed(): EndReason | "denied" {
        const state = this.getSnapshot();
        return state.stage === "call" ? state.call.whyExpelled() : "denied";
    }

    #end(end: Omit<Extract<VisitState, { stage: "over" }>, "stage">): void {
        const state = this.getSnapshot();
        if (state.stage === "over") return;
        this.set({ stage: "over", ...end });
        this.#stop.abort();
        if (state.stage === "call") void state.call.leave();
        this.media.stop();
        this.#signOut();
    }

    /** This ends the account. The request also leaves while the page is being closed. */
    #signOut(): void {
        const sdk = this.#sdk;
        if (!sdk) return;
        sdk.stopClient();
        const headers = { Authorization: `Bearer ${sdk.getAccessToken()}` };
        const init = { method: "POST", headers, keepalive: true };
        fetch(`${this.nodes.current ?? baseUrl()}/_matrix/client/v3/logout`, init).catch(logged("guestVisit"));
    }
}
