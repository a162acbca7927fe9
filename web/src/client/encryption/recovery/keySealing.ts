/** Seals the person's secret keys for the recovery officers, after the person has agreed to them. */
import type { MatrixClient } from "matrix-js-sdk";
import { cleanName, localpart } from "../../../model/names.ts";
import { CONSENTS_NEEDED, officersToAgree, type AgreedOfficers, type OfficerKeys } from "../../../model/recovery.ts";
import { Store } from "../../../model/store.ts";
import type { PolicyResponse, RecoveryApi } from "./api.ts";
import type { Identities } from "../../sdk/identities.ts";

/** The account data with the person's decision. */
export const DECISION = "io.alphorn.recovery";

export type SealingState =
    /** There are fewer than two officers who could help this person. */
    | "off"
    /** This device does not have all of the person's keys. */
    | "incomplete"
    /** The officers have not set up their keys. */
    | "waiting"
    /** The person has not yet agreed to all officers. */
    | "undecided"
    | "declined"
    | "sealed";

export interface SealingView {
    state: SealingState;
    /** Whether the organisation does not let people decline. */
    required: boolean;
    officers: readonly OfficerKeys[];
    /** Officers to whom the person has agreed, although their keys have changed since. */
    changed: readonly string[];
}

interface Decision {
    declined?: boolean;
    officers?: AgreedOfficers;
    signature?: string;
}

const OFF: SealingView = { state: "off", required: false, officers: [], changed: [] };

export class KeySealing extends Store<SealingView> {
    constructor(
        private readonly client: MatrixClient,
        private readonly api: RecoveryApi,
        private readonly identities: Identities,
        /** Calls `update` with what the server says now. */
        private readonly refresh: () => Promise<void>,
    ) {
        super(OFF);
    }

    /** Seals the keys if that is necessary and the person has agreed; with `again` in any case. */
    async update({ enabled, required, officers: all }: PolicyResponse, again = false): Promise<void> {
        const others = all.filter((officer) => officer.user_id !== this.client.getUserId());
        if (!enabled || others.length < CONSENTS_NEEDED) return this.set(OFF);
        const secrets = await this.identities.exportSecrets();
        const complete =
            secrets !== null && (secrets.backup?.backup_version ?? null) === (await this.identities.backupVersion());
        const officers = await this.#findKeys(others, complete);
        if (!complete) return this.set({ state: "incomplete", required, officers, changed: [] });

        const { declined, agreed } = await this.#readDecision();
        const open = declined ? officers : officersToAgree(officers, agreed);
        const able = officers.filter(({ publicKey }) => publicKey !== null);
        const sealable = able.filter((officer) => !open.includes(officer));
        if (sealable.length >= CONSENTS_NEEDED) await this.#seal(sealable, agreed!, again);
        const changed = open.filter(({ id, changed }) => changed || agreed?.[id]).map(({ id }) => id);
        this.set({ state: stateOf(able, sealable, declined && !required), required, officers, changed });
    }

    /** The person agrees to the officers that `view` names. The keys are then sealed for them. */
    async agree({ officers }: SealingView): Promise<void> {
        await this.#saveAgreement(Object.fromEntries(officers.map(({ id, masterKey }) => [id, masterKey ?? ""])));
        await this.refresh();
    }

    /** Removes what was sealed: the officers cannot help any more. */
    async decline(): Promise<void> {
        await this.api.deleteSealedKeys();
        await this.#writeDecision({ declined: true });
        await this.refresh();
    }

    async #findKeys(officers: PolicyResponse["officers"], fetch: boolean): Promise<OfficerKeys[]> {
        if (fetch) await this.identities.fetch(officers.map((officer) => officer.user_id));
        const { verifyOfficerKey } = await import("./sealing.ts");
        return Promise.all(
            officers.map(async ({ user_id: id, display_name: name, key }) => {
                const identity = fetch ? await this.identities.find(id) : null;
                return {
                    id,
                    name: cleanName(name, localpart(id)),
                    masterKey: identity?.masterKey ?? null,
                    publicKey: identity && key ? verifyOfficerKey(id, key, identity.masterKey) : null,
                    changed: identity?.changed ?? false,
                };
            }),
        );
    }

    async #seal(officers: readonly OfficerKeys[], agreed: AgreedOfficers, again: boolean): Promise<void> {
        const [secrets, masterKey] = await Promise.all([
            this.identities.exportSecrets(),
            this.identities.ownMasterKey(),
        ]);
        if (!secrets || !masterKey) return;
        const { fingerprint, sealKeys } = await import("./sealing.ts");
        const keys = new Map(officers.map(({ id, publicKey }) => [id, publicKey!]));
        const backupVersion = secrets.backup?.backup_version ?? null;
        const sealed = again ? null : await this.api.sealedKeys();
        if (!sealed?.id.endsWith(`.${await fingerprint(masterKey, backupVersion, keys)}`)) {
            const sign = (text: string): Promise<string> => this.identities.sign(text);
            await this.api.putSealedKeys(
                await sealKeys({
                    userId: this.client.getSafeUserId(),
                    masterKey,
                    backupVersion,
                    secrets,
                    officers: keys,
                    sign,
                }),
            );
        }
        // Some had no keys yet when the person agreed: from now on these are theirs.
        const unknown = officers.filter(({ id }) => agreed[id] === "");
        if (unknown.length > 0)
            await this.#saveAgreement({
                ...agreed,
                ...Object.fromEntries(unknown.map(({ id, masterKey }) => [id, masterKey!])),
            });
    }

    /** What the person decided on any device. The server cannot forge that the person agreed. */
    async #readDecision(): Promise<{ declined: boolean; agreed: AgreedOfficers | null }> {
        const { declined, officers, signature } = (this.client.getAccountData(DECISION as never)?.getContent() ??
            {}) as Decision;
        if (declined === true) return { declined, agreed: null };
        const masterKey = await this.identities.ownMasterKey();
        if (!officers || !signature || !masterKey) return { declined: false, agreed: null };
        const { agreementText, isSigned } = await import("./sealing.ts");
        const valid = isSigned(masterKey, signature, agreementText(this.client.getSafeUserId(), officers));
        return { declined: false, agreed: valid ? officers : null };
    }

    async #saveAgreement(officers: AgreedOfficers): Promise<void> {
        const { agreementText } = await import("./sealing.ts");
        const signature = await this.identities.sign(agreementText(this.client.getSafeUserId(), officers));
        await this.#writeDecision({ officers, signature });
    }

    async #writeDecision(decision: Decision): Promise<void> {
        await this.client.setAccountData(DECISION as never, decision as never);
    }
}

function stateOf(able: readonly unknown[], sealable: readonly unknown[], declined: boolean): SealingState {
    if (declined) return "declined";
    if (able.length < CONSENTS_NEEDED) return "waiting";
    return sealable.length === able.length ? "sealed" : "undecided";
}
