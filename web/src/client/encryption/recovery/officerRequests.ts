/** Requests that this person can confirm as a recovery officer. */
import type { MatrixClient } from "matrix-js-sdk";
import { cleanName, localpart } from "../../../model/names.ts";
import type { RecoveryOfficer } from "../../../model/recovery.ts";
import { Store } from "../../../model/store.ts";
import { Failure } from "../../failures.ts";
import type { OpenRequestResponse, PolicyResponse, RecoveryApi } from "./api.ts";
import type { Identities } from "../../sdk/identities.ts";
import type { ShareProblem } from "./sealing.ts";

export interface OfficerRequest {
    id: string;
    person: RecoveryOfficer;
    createdAt: number;
    expiresAt: number;
    /** Whether another officer has already confirmed: the next one opens the history. */
    last: boolean;
}

/** Why a request cannot be confirmed. */
export type ConsentProblem =
    | ShareProblem
    /** The person's identity is not the one that this client knows. */
    | "changed-identity"
    /** This device does not have the officer's keys. */
    | "unverified-device";

/** Null: this person is not a recovery officer. */
export class OfficerRequests extends Store<readonly OfficerRequest[] | null> {
    #responses: readonly OpenRequestResponse[] = [];

    constructor(
        private readonly client: MatrixClient,
        private readonly api: RecoveryApi,
        private readonly identities: Identities,
    ) {
        super(null);
    }

    async update({ officers }: PolicyResponse): Promise<void> {
        const me = this.client.getSafeUserId();
        const own = officers.find((officer) => officer.user_id === me);
        if (!own) return this.set(null);
        await this.#publishKey(me, own.key);
        this.#responses = (await this.api.openRequests()).filter((request) => !request.consents.includes(me));
        this.set(this.#responses.map(toRequest));
    }

    /** Confirms a request with the code that the person told this officer. Returns why that is impossible, or null. */
    async confirm({ id }: OfficerRequest, code: string): Promise<ConsentProblem | null> {
        const request = this.#find(id);
        const secrets = await this.identities.exportSecrets();
        if (!secrets) return "unverified-device";
        await this.identities.fetch([request.user_id]);
        const identity = await this.identities.find(request.user_id);
        if (!identity || identity.changed) return "changed-identity";
        const { createConsent, deriveOfficerKeys } = await import("./sealing.ts");
        const officerKeys = await deriveOfficerKeys(secrets.cross_signing.master_key);
        const consent = await createConsent({
            request,
            officerId: this.client.getSafeUserId(),
            officerKeys,
            masterKey: identity.masterKey,
            code,
        });
        if ("problem" in consent) return consent.problem;
        await this.api.consent(request.user_id, id, consent.share);
        this.#remove(id);
        return null;
    }

    /** Ends a request for all officers. */
    async refuse({ id }: OfficerRequest): Promise<void> {
        await this.api.refuse(this.#find(id).user_id, id);
        this.#remove(id);
    }

    /** Publishes this officer's key, unless the server has it. */
    async #publishKey(me: string, published: string | undefined): Promise<void> {
        const secrets = await this.identities.exportSecrets();
        if (!secrets) return;
        const { deriveOfficerKeys, signOfficerKey } = await import("./sealing.ts");
        const key = await signOfficerKey(me, await deriveOfficerKeys(secrets.cross_signing.master_key), (text) =>
            this.identities.sign(text),
        );
        if (key !== published) await this.api.putOfficerKey(key);
    }

    #find(id: string): OpenRequestResponse {
        const request = this.#responses.find((one) => one.request_id === id);
        if (!request) throw new Failure("not-found");
        return request;
    }

    #remove(id: string): void {
        this.set((this.getSnapshot() ?? []).filter((one) => one.id !== id));
    }
}

function toRequest({
    request_id: id,
    user_id: user,
    display_name: name,
    created_ts,
    expires_ts,
    consents,
}: OpenRequestResponse): OfficerRequest {
    return {
        id,
        person: { id: user, name: cleanName(name, localpart(user)) },
        createdAt: created_ts,
        expiresAt: expires_ts,
        last: consents.length > 0,
    };
}
