/**
 * New sign-ins to the account that the user has not confirmed. Each device asks by itself, because somebody who has
 * stolen the password could confirm a sign-in for all others. For the time between two sessions, the keyring has a list.
 */
import { newSignIns, signInKey, type SeenSignIns } from "../../model/newSignIns.ts";
import { Store } from "../../model/store.ts";
import type { AlphornClient } from "../client.ts";
import { watchOwnDevices } from "../sdk/ownDevices.ts";
import type { Device } from "../session/devices.ts";
import { openVault } from "../session/session.ts";
import { privateMasterKey } from "../sdk/crypto.ts";
import { readSealed, writeSealed } from "./storage.ts";
import { logged } from "../../model/failureLog.ts";

const CONFIRMED_ENTRY = "confirmed-devices";
/** Without this entry, the stored list lacks the devices that were verified, because these were not announced. */
const COMPLETE_ENTRY = "confirmed-devices-complete";

export class NewSignIns extends Store<readonly Device[]> {
    #confirmed: ReadonlySet<string> | null = null;
    #isComplete = true;
    #seen: SeenSignIns | undefined;
    /** What the keyring's list was last compared with. */
    #compared = "";
    #comparing: Promise<void> = Promise.resolve();

    constructor(private readonly client: AlphornClient) {
        super([]);
    }

    protected override onFirstSubscribe(): void {
        if (this.#confirmed) return;
        this.#confirmed = new Set();
        const { devices, synced } = this.client;
        const load = (): void => void devices.load().catch(logged("newSignIns"));
        watchOwnDevices(this.client.sdk, load);
        // The list could not be loaded while the server did not answer.
        synced.subscribe(() => devices.getSnapshot() === null && load());
        void this.#readConfirmed().finally(() => {
            devices.subscribe(() => this.#update());
            this.client.security.subscribe(() => this.#update());
            this.client.recognisedDevice.subscribe(() => this.#update());
            this.#update();
        });
    }

    /** It was the user who signed in on this device. */
    async confirm(...devices: Device[]): Promise<void> {
        const known = new Set(this.client.devices.getSnapshot()?.map(signInKey));
        const all = [...(this.#confirmed ?? []), ...devices.map(signInKey)];
        this.#confirmed = new Set(all.filter((one) => known.has(one)));
        this.#isComplete = true;
        this.#update();
        const vault = await openVault();
        await vault.put(CONFIRMED_ENTRY, [...this.#confirmed]);
        await vault.put(COMPLETE_ENTRY, true);
    }

    async #readConfirmed(): Promise<void> {
        const vault = await openVault();
        const stored = await vault.get<unknown>(CONFIRMED_ENTRY);
        if (Array.isArray(stored)) this.#confirmed = new Set(stored as string[]);
        this.#isComplete = (await vault.get(COMPLETE_ENTRY)) !== null;
    }

    /** Reads the keyring's list, and adds what was confirmed here. */
    async #compareSeen(): Promise<void> {
        const { sdk, security, session } = this.client;
        const devices = this.client.devices.getSnapshot() ?? [];
        const startedAt = devices.find((one) => one.isCurrent)?.createdAt;
        if (!startedAt || security.getSnapshot().state === "unknown") return;

        const masterKey = await privateMasterKey(sdk);
        const own = [...(this.#confirmed ?? [])];
        const compared = JSON.stringify([masterKey !== null, own]);
        if (compared === this.#compared) return;

        const stored = masterKey ? await readSealed<SeenSignIns>(sdk, "devices", masterKey) : null;
        const hasNeverLooked = masterKey && session.fresh && !security.getSnapshot().isNewIdentity;
        const confirmed = devices.map(signInKey).filter((key) => own.includes(key) || stored?.confirmed.includes(key));
        const seen = { since: stored?.since ?? (hasNeverLooked ? 0 : startedAt), confirmed: confirmed.sort() };
        this.#seen = seen;
        this.#publish();

        if (masterKey && JSON.stringify(seen) !== JSON.stringify(stored))
            await writeSealed(sdk, "devices", masterKey, seen);
        this.#compared = compared;
    }

    #update(): void {
        this.#comparing = this.#comparing.then(() => this.#compareSeen()).catch(logged("newSignIns"));
        this.#publish();
    }

    #publish(): void {
        const devices = this.client.devices.getSnapshot();
        const found = newSignIns(devices ?? [], this.#confirmed ?? new Set(), this.#seen);
        const isRecognised = ({ id, verified, createdAt, signedInAt }: Device): boolean =>
            signedInAt === createdAt &&
            (id === this.client.recognisedDevice.getSnapshot() || (!this.#isComplete && verified === true));
        const recognised = found.filter(isRecognised);
        if (recognised.length > 0 || (devices && !this.#isComplete))
            this.confirm(...recognised).catch(logged("newSignIns"));
        else this.set(found);
    }
}

const instances = new WeakMap<AlphornClient, NewSignIns>();

export function newSignInsOf(client: AlphornClient): NewSignIns {
    let signIns = instances.get(client);
    if (!signIns) {
        signIns = new NewSignIns(client);
        instances.set(client, signIns);
    }
    return signIns;
}
