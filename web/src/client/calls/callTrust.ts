/** Who receives the keys of a call. The server names the devices, so each is checked before it gets one. */
import type { MatrixClient, Room } from "matrix-js-sdk";
import { Store } from "../../model/store.ts";
import { TelephoneWarning } from "../../model/telephones.ts";
import type { Person } from "../../model/timeline.ts";
import { encode } from "../bytes.ts";
import { Identities } from "../sdk/identities.ts";
import { personOf } from "../events/eventToItem.ts";
import { findDevice } from "../sdk/olmMachine.ts";

export interface Device {
    userId: string;
    deviceId: string;
}

export interface KeyHolder extends Device {
    person: Person;
    /** Its owner has signed it, with the identity that this user knows. */
    isSigned: boolean;
    /** Its public keys. Null while they are unknown. */
    keys: string | null;
}

export interface CallTrustView {
    holders: readonly KeyHolder[];
    /** The same for all participants who see the same devices with the same keys. */
    code: string | null;
}

const idOf = ({ userId, deviceId }: Device): string => JSON.stringify([userId, deviceId]);

/** Thirty digits, because a server can try keys until two shorter codes agree. */
export async function codeOf(
    roomId: string,
    holders: readonly (Device & { keys: string | null })[],
): Promise<string | null> {
    if (holders.some(({ keys }) => keys === null)) return null;
    const lines = holders.map((one) => idOf(one) + one.keys).sort();
    const hash = new DataView(await crypto.subtle.digest("SHA-256", encode(JSON.stringify([roomId, lines]))));
    return Array.from({ length: 6 }, (_, group) => String(hash.getUint32(4 * group) % 100_000).padStart(5, "0")).join(
        " ",
    );
}

export class CallTrust extends Store<CallTrustView> {
    readonly telephoneWarning = new TelephoneWarning();

    constructor(
        private readonly sdk: MatrixClient,
        private readonly room: Room,
    ) {
        super({ holders: [], code: null });
    }

    /** `leavers` still have the current key. */
    async check(members: readonly Device[], leavers: readonly Device[]): Promise<void> {
        const signed = new Map(
            this.getSnapshot()
                .holders.filter((one) => one.isSigned)
                .map((one) => [idOf(one), one]),
        );
        const devices = [...new Map([...members, ...leavers].map((one) => [idOf(one), one])).values()];
        const inspect = () => Promise.all(devices.map((one) => signed.get(idOf(one)) ?? this.#inspect(one)));
        let holders = await inspect();
        const unknown = new Set(holders.filter(({ keys }) => keys === null).map(({ userId }) => userId));
        // A device that stays unknown is marked, and is looked for again.
        if (unknown.size > 0) holders = await new Identities(this.sdk).fetch([...unknown]).then(inspect, () => holders);
        const present = new Set(members.map(idOf));
        this.set({
            holders,
            code: await codeOf(
                this.room.roomId,
                holders.filter((one) => present.has(idOf(one))),
            ),
        });
    }

    async #inspect({ userId, deviceId }: Device): Promise<KeyHolder> {
        const device = await findDevice(this.sdk, userId, deviceId);
        const isSigned =
            device?.isCrossSignedByOwner() === true && (await new Identities(this.sdk).find(userId))?.changed === false;
        const keys = device ? `${device.ed25519Key?.toBase64()} ${device.curve25519Key?.toBase64()}` : null;
        return { userId, deviceId, person: personOf(this.room, userId), isSigned, keys };
    }
}
