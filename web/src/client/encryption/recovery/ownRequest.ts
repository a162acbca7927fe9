/** A person's request to the recovery officers: made on a device that has no keys, and visible on all others. */
import type { MatrixClient } from "matrix-js-sdk";
import { cleanName, localpart } from "../../../model/names.ts";
import { CONSENTS_NEEDED, type RecoveryOfficer } from "../../../model/recovery.ts";
import { Store } from "../../../model/store.ts";
import { Failure, toFailure } from "../../failures.ts";
import { serverNow } from "../../serverTime.ts";
import { openVault } from "../../session/session.ts";
import type { OwnRequestResponse, PolicyResponse, RecoveryApi } from "./api.ts";
import type { Identities, Secrets } from "../../sdk/identities.ts";
import type { PendingRequest } from "./sealing.ts";
import { logFailure } from "../../../model/failureLog.ts";

export interface OfficerCode extends RecoveryOfficer {
    code: string;
    confirmed: boolean;
}

export interface RequestView {
    state:
        | OwnRequestResponse["state"]
        /** The person's identity was reset after the keys had been sealed. */
        | "useless"
        /** Two officers confirmed, but somebody has exchanged what they sent. */
        | "tampered";
    officers: readonly OfficerCode[];
    expiresAt: number;
    refusedBy: string;
}

export interface OtherRequest {
    id: string;
    deviceId: string;
    createdAt: number;
    /** Two officers have already confirmed. */
    opened: boolean;
}

export interface OwnRequestView {
    /** Officers who can help; none if fewer than two can. */
    officers: readonly RecoveryOfficer[];
    /** What this device asked for. */
    request: RequestView | null;
    /** What another device asked for, until the person has answered whether that was right. */
    other: OtherRequest | null;
    /** The history has just been opened on this device. */
    restored: boolean;
}

const NOTHING: OwnRequestView = { officers: [], request: null, other: null, restored: false };
const PENDING_ENTRY = "recovery-request";
const ANSWERED_ENTRY = "recovery-answered";

export class OwnRequest extends Store<OwnRequestView> {
    constructor(
        private readonly client: MatrixClient,
        private readonly api: RecoveryApi,
        private readonly identities: Identities,
        /** Called when this device has the keys again. */
        private readonly onRestored: () => Promise<void>,
        /** Calls `update` with what the server says now. */
        private readonly refresh: () => Promise<void>,
    ) {
        super(NOTHING);
    }

    async update({ enabled, officers: all }: PolicyResponse): Promise<void> {
        if (!enabled) return this.set(NOTHING);
        const [sealed, request, vault] = await Promise.all([this.api.sealedKeys(), this.api.ownRequest(), openVault()]);
        const nameOf = (id: string): string =>
            cleanName(all.find((officer) => officer.user_id === id)?.display_name, localpart(id));
        const able = (sealed?.officers ?? []).filter((id) => all.some((officer) => officer.user_id === id));
        const officers = able.length < CONSENTS_NEEDED ? [] : able.map((id) => ({ id, name: nameOf(id) }));
        const pending = await vault.get<PendingRequest>(PENDING_ENTRY);
        const own = request && pending?.id === request.request_id ? await this.#view(request, pending, nameOf) : null;
        const answered = await vault.get<string>(ANSWERED_ENTRY);
        this.set({
            ...this.getSnapshot(),
            officers,
            request: own,
            other: otherRequest(request, this.client.getDeviceId(), answered),
        });
    }

    /** Asks all officers. The codes are on this device only. */
    async ask(): Promise<void> {
        const sealed = await this.api.sealedKeys();
        if (!sealed) throw new Failure("not-found");
        const { createRequest } = await import("./sealing.ts");
        const officers = this.getSnapshot().officers.map(({ id }) => id);
        const { pending, body } = await createRequest(this.client.getSafeUserId(), sealed.id, officers);
        await (await openVault()).put(PENDING_ENTRY, pending);
        await this.api.postRequest(body);
        await this.refresh();
    }

    /** Withdraws this device's request, or forgets it if it has ended. */
    async withdraw(): Promise<void> {
        await this.api.withdraw();
        await (await openVault()).remove(PENDING_ENTRY);
        this.set({ ...this.getSnapshot(), request: null });
    }

    /** The person answers whether another device's request was right. If not, it is withdrawn. */
    async answerOther({ id }: OtherRequest, right: boolean): Promise<void> {
        if (!right) await this.api.withdraw();
        await (await openVault()).put(ANSWERED_ENTRY, id);
        this.set({ ...this.getSnapshot(), other: null });
    }

    /** The person has seen that the history is available. */
    acknowledgeRestored(): void {
        this.set({ ...this.getSnapshot(), restored: false });
    }

    async #view(
        request: OwnRequestResponse,
        pending: PendingRequest,
        nameOf: (id: string) => string,
    ): Promise<RequestView | null> {
        const state = request.state === "opened" && request.keys ? await this.#open(request, pending) : request.state;
        if (state === null) return null;
        const officers = Object.entries(pending.codes).map(([id, code]) => ({
            id,
            name: nameOf(id),
            code,
            confirmed: request.consents.some((consent) => consent.user_id === id),
        }));
        return {
            state,
            officers,
            expiresAt: request.expires_ts,
            refusedBy: request.refused_by ? nameOf(request.refused_by) : "",
        };
    }

    /** Imports the keys. Returns null if that worked, otherwise why it cannot work. */
    async #open({ keys, consents }: OwnRequestResponse, pending: PendingRequest): Promise<RequestView["state"] | null> {
        const { openKeys } = await import("./sealing.ts");
        const secrets = (await openKeys(this.client.getSafeUserId(), pending, keys!, consents)) as Secrets | null;
        if (!secrets) return "tampered";
        try {
            await this.identities.importSecrets(secrets);
        } catch (error) {
            if (toFailure(error).kind === "wrong-key") return "useless";
            throw error;
        }
        await (await openVault()).remove(PENDING_ENTRY);
        this.set({ ...this.getSnapshot(), restored: true });
        // The officers' shares are removed from the server when the keys are sealed again.
        await this.onRestored().catch((error: unknown) => logFailure("the keys were not sealed again", error));
        return null;
    }
}

function otherRequest(
    request: OwnRequestResponse | null,
    deviceId: string | null,
    answered: string | null,
): OtherRequest | null {
    if (!request || request.device_id === deviceId || request.request_id === answered) return null;
    if ((request.state !== "open" && request.state !== "opened") || request.expires_ts < serverNow()) return null;
    return {
        id: request.request_id,
        deviceId: request.device_id,
        createdAt: request.created_ts,
        opened: request.state === "opened",
    };
}
