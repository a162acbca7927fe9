/** Approvals: the API, signatures with the keys of this device, and the encrypted messages that contain the texts. */
import type { paths } from "./api.gen.ts";
import { MatrixEvent, RoomEvent, type MatrixClient, type Method } from "matrix-js-sdk";
import { APPROVAL_FIELD } from "../../model/timeline.ts";
import { Rejection } from "../alerts/api.ts";
import { Identities } from "../sdk/identities.ts";
import { Failure, toFailure } from "../failures.ts";
import { eventSender } from "../messages/sendEvent.ts";
import { serverNow } from "../serverTime.ts";
import {
    OFFICERS,
    checkedContent,
    decode,
    decryptReason,
    encode,
    encryptReason,
    isEveryday,
    randomHex,
    sha256,
    signersOf,
    signingTime,
    turnOf,
    urlSafe,
    visibleText,
    type ApprovalRequest,
    type Content,
    type Decision,
    type Identity,
    type Jws,
    type Policy,
    type Schemas,
} from "./statements.ts";
import { logged } from "../../model/failureLog.ts";
import { segment, type ResponseOf } from "../openapi.ts";

/** The text of a request. `unreadable`: this device lacks the message or its key. `mismatch`: it is another text. */
export type RequestText = Content | "unreadable" | "mismatch";

/** A request whose text and policy this device has compared with the hashes that approvers sign. */
export interface RequestView {
    details: Schemas["Details"];
    request: ApprovalRequest;
    policy: Policy;
    content: RequestText;
    /** With readable reasons. */
    decisions: (Decision & { user: string })[];
    turn: string[];
}

/** A request that is being made. Another attempt with the same draft makes no second request. */
export interface Draft {
    id: string;
    /** The payload of the policy. */
    policy: string;
    roomId: string;
    content: Content;
}

export function newDraft(policy: string, roomId: string, text: string): Draft {
    return {
        id: `${decode<Policy>(policy).id}.${randomHex(8)}`,
        policy,
        roomId,
        content: { salt: randomHex(32), text },
    };
}

const TEXTS_MAX = 500;

export class Approvals {
    readonly #identities: Identities;
    /** By their hash. */
    readonly #texts = new Map<string, Content>();

    constructor(private readonly sdk: MatrixClient) {
        this.#identities = new Identities(sdk);
    }

    inbox = () => this.#call("GET", "/inbox");
    list = (from?: number) => this.#call("GET", "/requests", undefined, from);
    withdraw = (id: string) => this.#call("DELETE", `/requests/${segment(id)}`);
    setup = () => this.#call("GET", "/documents");
    discard = (id: string) => this.#call("DELETE", `/documents/${segment(id)}/proposal`);
    suspend = (id: string) => this.#call("PUT", `/documents/${segment(id)}/suspension`, {});
    key = (user: string) => this.#call("GET", `/keys/${segment(user)}`);
    /** From this device, not from the server. */
    ownKey = () => this.#identities.ownMasterKey();

    /** Calls `listener` for messages of the alert service, except for alerts, which thousands receive at once. */
    onNotice(listener: () => void): () => void {
        const onEvent = (event: MatrixEvent): void => {
            const isNotice = event.getType() === "m.room.message" && !("io.alphorn.alert" in event.getContent());
            if (isNotice && event.getSender() === `@_alerts:${this.sdk.getDomain()}`) listener();
        };
        this.sdk.on(RoomEvent.Timeline, onEvent);
        return () => void this.sdk.off(RoomEvent.Timeline, onEvent);
    }

    async keys(from?: string): Promise<Schemas["KeyStatus"][]> {
        const { keys, next } = await this.#call("GET", "/keys", undefined, from);
        return next ? [...keys, ...(await this.keys(next))] : keys;
    }

    async confirmKey(identity: Identity): Promise<void> {
        await this.#call("PUT", `/keys/${segment(identity.user_id)}`, await this.#sign("key", encode(identity)));
    }

    /** An administrator who proposes the first officers signs only if they are one of them. */
    async propose(id: string, payload: string, signs: boolean): Promise<void> {
        const jws = signs ? await this.#sign(id === OFFICERS ? id : "policy", payload) : { payload, signatures: [] };
        await this.#call("PUT", `/documents/${segment(id)}/proposal`, jws);
    }

    async membersOf(roomId: string): Promise<string[]> {
        return Object.keys((await this.sdk.getJoinedRoomMembers(roomId)).joined);
    }

    /** `footer` follows the text in other clients. */
    async ask({ id, policy, roomId, content }: Draft, footer: string): Promise<void> {
        if (!this.sdk.getRoom(roomId)?.hasEncryptionStateEvent()) throw new Failure("forbidden");
        const txnId = `approval.${id}`;
        const message = {
            msgtype: "m.text",
            body: `${content.text}\n\n${footer}`,
            "m.mentions": {},
            [APPROVAL_FIELD]: { id, ...content },
        };
        const eventId = await eventSender(this.sdk)({ roomId, txnId, type: "m.room.message", content: message });
        const now = signingTime(serverNow(), Date.now());
        const request: ApprovalRequest = {
            id,
            policy_sha256: await sha256(policy),
            text_sha256: await sha256(content.salt + content.text),
            requester: this.sdk.getSafeUserId(),
            system: null,
            created_at: now,
            expires_at: now + decode<Policy>(policy).lifetime_seconds * 1_000,
        };
        const body = {
            request: await this.#sign("request", encode(request)),
            message: { room_id: roomId, event_id: eventId },
            policy: isEveryday(id) ? { payload: policy, signatures: [] } : undefined,
        };
        await this.#call("PUT", `/requests/${segment(id)}`, body).catch(async (error) => {
            // An earlier attempt may have succeeded without a response.
            const stored = await this.view(id).catch(logged("approvals", null));
            if (stored?.request.text_sha256 !== request.text_sha256 || stored.request.requester !== request.requester)
                throw error;
        });
    }

    async textOf(
        request: ApprovalRequest,
        { message, content }: Pick<Schemas["Summary"], "message" | "content">,
    ): Promise<RequestText> {
        const untrusted =
            this.#texts.get(request.text_sha256) ??
            content ??
            (message && (await this.#read(message).catch(logged("approvals", null))));
        if (!untrusted) return "unreadable";
        const checked = await checkedContent(untrusted, request.text_sha256);
        if (this.#texts.size >= TEXTS_MAX) this.#texts.clear();
        if (checked) this.#texts.set(request.text_sha256, checked);
        return checked ?? "mismatch";
    }

    async view(id: string): Promise<RequestView> {
        const details = await this.#call("GET", `/requests/${segment(id)}`);
        const { proof, message, state } = details;
        const request = decode<ApprovalRequest>(proof.request.payload);
        const policy = decode<Policy>(proof.policy.payload);
        const matches = request.id === id && request.policy_sha256 === (await sha256(proof.policy.payload));
        const content = matches ? await this.textOf(request, { message, content: proof.content }) : "mismatch";
        const readable = async (reason: string): Promise<string> => {
            if (request.system || !reason) return reason;
            return typeof content === "string"
                ? ""
                : decryptReason(reason, content.salt).catch(logged("approvals", ""));
        };
        const decisions = await Promise.all(
            proof.decisions.map(async (jws) => {
                const decision = decode<Decision>(jws.payload);
                return { ...decision, user: signersOf(jws)[0]!, reason: visibleText(await readable(decision.reason)) };
            }),
        );
        const turn = state === "open" ? turnOf(policy, request.requester, proof.decisions.flatMap(signersOf)) : [];
        return { details, request, policy, content, decisions, turn };
    }

    /** Signs the request that `view` shows, whatever the server has sent since. */
    async decide(
        { details: { proof, after_sha256 }, request, content }: RequestView,
        approves: boolean,
        reason: string,
    ): Promise<void> {
        if (typeof content === "string") throw new Failure("forbidden");
        // A wrong clock must not keep anybody from declining.
        const now = approves ? signingTime(serverNow(), Date.now()) : Math.round(serverNow());
        const decision: Decision = {
            request_sha256: await sha256(proof.request.payload),
            after_sha256,
            approves,
            reason: approves || request.system ? reason : await encryptReason(reason, content.salt),
            signed_at: Math.max(request.created_at, now),
        };
        await this.#call(
            "PUT",
            `/requests/${segment(request.id)}/decision`,
            await this.#sign("decision", encode(decision)),
        );
    }

    /** The chat of an everyday approval may be new. Without joining it, the text stays unreadable. */
    async acceptInvitation(roomId: string): Promise<void> {
        if (this.sdk.getRoom(roomId)?.getMyMembership() === "invite") await this.sdk.joinRoom(roomId);
    }

    /** Edits of the message do not count. */
    async #read({ room_id, event_id }: Schemas["Message"]): Promise<unknown> {
        const known = this.sdk.getRoom(room_id)?.findEventById(event_id);
        const event = known ?? new MatrixEvent(await this.sdk.fetchRoomEvent(room_id, event_id));
        await this.sdk.decryptEventIfNeeded(event);
        return event.getOriginalContent()[APPROVAL_FIELD];
    }

    async #sign(purpose: "officers" | "policy" | "key" | "request" | "decision", payload: string): Promise<Jws> {
        const header = encode({ alg: "Ed25519", typ: `alphorn-${purpose}`, kid: this.sdk.getSafeUserId() });
        const device = purpose === "request" || purpose === "decision" ? this.sdk.getDeviceId() : null;
        const signature = urlSafe(await this.#identities.sign(`${header}.${payload}`, device));
        return { payload, signatures: [{ protected: header, signature }] };
    }

    async #call<Verb extends string, Path extends string>(
        method: Verb,
        path: Path,
        body?: object,
        from?: string | number,
    ): Promise<ResponseOf<paths, Verb, `/_alphorn/v1/approvals${Path}`>> {
        try {
            return await this.sdk.http.authedRequest(method as Method, path, from ? { from } : undefined, body, {
                prefix: "/_alphorn/v1/approvals",
            });
        } catch (error) {
            const { httpStatus, data } = error as { httpStatus?: number; data?: { error?: string } };
            throw httpStatus === 400 || httpStatus === 409 ? new Rejection(data?.error) : toFailure(error);
        }
    }
}
