/** The devices of this user. */
import type { PasswordProof } from "./passwordProof.ts";
import type { MatrixClient } from "matrix-js-sdk";
import { CryptoEvent } from "matrix-js-sdk/lib/crypto-api/index.js";
import { cleanName } from "../../model/names.ts";
import { SHARED_MARK } from "../../model/newSignIns.ts";
import { debounceOnce, Store } from "../../model/store.ts";
import { toFailure } from "../failures.ts";
import type { Reauthentication } from "./reauthentication.ts";
import { logged } from "../../model/failureLog.ts";

export interface Device {
    id: string;
    name: string;
    lastSeenAt: number | null;
    /** When it was added, and when somebody last signed in on it. */
    createdAt: number | null;
    signedInAt: number | null;
    isCurrent: boolean;
    /** Null if the device has no encryption keys. */
    verified: boolean | null;
    isUnsigned: boolean;
    /** Whoever signed in has said that it is a shared computer. */
    isShared: boolean;
}

/** Null until the server has answered. */
export class Devices extends Store<readonly Device[] | null> {
    readonly loadSoon = debounceOnce(() => void this.load().catch(logged("devices")), 300);
    #subscribed = false;

    constructor(
        private readonly client: MatrixClient,
        private readonly reauthentication: Reauthentication,
    ) {
        super(null);
    }

    protected override onFirstSubscribe(): void {
        this.loadSoon();
        if (this.#subscribed) return;
        this.#subscribed = true;
        this.client.on(CryptoEvent.DevicesUpdated, (users) => {
            if (users.includes(this.client.getSafeUserId())) this.loadSoon();
        });
        this.client.on(CryptoEvent.KeysChanged, () => this.loadSoon());
    }

    async load(): Promise<void> {
        const me = this.client.getSafeUserId();
        const crypto = this.client.getCrypto();
        const { devices } = await this.client.getDevices();
        const keys = (await crypto?.getUserDeviceInfo([me], true))?.get(me);
        const list = await Promise.all(
            devices.map(async (one): Promise<Device> => {
                const known = keys?.has(one.device_id) === true;
                const times = one as { "io.alphorn.created_ts"?: number; "io.alphorn.signed_in_ts"?: number };
                const createdAt = times["io.alphorn.created_ts"] ?? null;
                const status = known ? await crypto?.getDeviceVerificationStatus(me, one.device_id) : null;
                const name = one.display_name ?? "";
                const isShared = name.endsWith(SHARED_MARK);
                return {
                    id: one.device_id,
                    name: cleanName(isShared ? name.slice(0, -SHARED_MARK.length) : name, one.device_id),
                    lastSeenAt: one.last_seen_ts ?? null,
                    createdAt,
                    signedInAt: times["io.alphorn.signed_in_ts"] ?? createdAt,
                    isCurrent: one.device_id === this.client.getDeviceId(),
                    verified: known ? status?.crossSigningVerified === true : null,
                    isUnsigned: status?.signedByOwner === false,
                    isShared,
                };
            }),
        );
        this.set(
            list.sort((a, b) => Number(b.isCurrent) - Number(a.isCurrent) || (b.lastSeenAt ?? 0) - (a.lastSeenAt ?? 0)),
        );
    }

    /** Asks the server, because a new device uploads its keys first and their signature later. */
    async isLocked(id: string): Promise<boolean> {
        const me = this.client.getSafeUserId();
        const crypto = this.client.getCrypto();
        await crypto?.userHasCrossSigningKeys(me, true);
        return (await crypto?.getDeviceVerificationStatus(me, id))?.crossSigningVerified === false;
    }

    async rename(id: string, name: string): Promise<void> {
        try {
            await this.client.setDeviceDetails(id, { display_name: name });
            await this.load();
        } catch (error) {
            throw toFailure(error);
        }
    }

    /** `password`: the user has entered it already. */
    async signOut(ids: string[], password?: PasswordProof): Promise<void> {
        await this.reauthentication.run(
            (auth) => this.client.deleteMultipleDevices(ids, (auth ?? undefined) as never),
            password,
        );
        await this.load();
    }
}
