/**
 * New sign-ins to the account that the user has not confirmed. Each device asks by itself, because somebody who has
 * stolen the password could confirm a sign-in for all others. For the time between two sessions, the keyring has a list.
 *
 * A device does not ask again about a shared computer that it knows, if the sign-in there has opened the keyring.
 */
import { ClientEvent } from "matrix-js-sdk";
import { newSignIns, signInKey, type SeenSignIns } from "../../model/newSignIns.ts";
import { Store } from "../../model/store.ts";
import type { AlphornClient } from "../client.ts";
import { watchOwnDevices } from "../sdk/ownDevices.ts";
import type { Device } from "../session/devices.ts";
import { openVault } from "../session/session.ts";
import { privateMasterKey } from "../sdk/crypto.ts";
import { readSealed, typeOf, writeSealed } from "./storage.ts";
import { computerOf, proveComputer, type ComputerProof } from "./usualComputers.ts";
import { logged } from "../../model/failureLog.ts";

const CONFIRMED_ENTRY = "confirmed-devices";
/** Without this entry, the stored list lacks the devices that were verified, because these were not announced. */
const COMPLETE_ENTRY = "confirmed-devices-complete";
const COMPUTERS_ENTRY = "usual-computers";
const COMPUTERS_MAX = 100;
/** A shared computer says which one it is only once it is unlocked. */
const PROOF_WAIT_MS = 30_000;

/** With the proofs of shared computers, by sign-in. */
type StoredSignIns = SeenSignIns & { computers?: Record<string, ComputerProof> };

const proofKey = ({ id, signedInAt }: Device): string => `${id} ${signedInAt}`;

export class NewSignIns extends Store<readonly Device[]> {
    #confirmed: ReadonlySet<string> | null = null;
    #isComplete = true;
    #seen: SeenSignIns | undefined;
    /** The keys of the shared computers on which the user has signed in. */
    #usualComputers: string[] = [];
    /** The computers of the current sign-ins, and whether the proof of a sign-in may still arrive. */
    readonly #computers = new Map<string, string>();
    readonly #isAwaited = new Map<string, boolean>();
    /** Counts the changes of the keyring's list. */
    #storedChanges = 0;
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
        watchOwnDevices(this.client.sdk, devices.loadSoon);
        // The list could not be loaded while the server did not answer.
        synced.subscribe(() => devices.getSnapshot() === null && devices.loadSoon());
        void this.#readConfirmed().finally(() => {
            devices.subscribe(() => this.#update());
            this.client.security.subscribe(() => this.#update());
            this.client.recognisedDevice.subscribe(() => this.#update());
            this.client.sdk.on(ClientEvent.AccountData, (event) => {
                if (event.getType() !== typeOf("devices")) return;
                this.#storedChanges++;
                this.#update();
            });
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
        this.#usualComputers = (await vault.get<string[]>(COMPUTERS_ENTRY)) ?? [];
    }

    /** Reads the keyring's list, and adds what was confirmed here. */
    async #compareSeen(): Promise<void> {
        const { sdk, security, session } = this.client;
        const devices = this.client.devices.getSnapshot() ?? [];
        const startedAt = devices.find((one) => one.isCurrent)?.createdAt;
        if (!startedAt || security.getSnapshot().state === "unknown") return;

        const masterKey = await privateMasterKey(sdk);
        const own = [...(this.#confirmed ?? [])];
        const compared = JSON.stringify([masterKey !== null, own, this.#storedChanges, devices.length]);
        if (compared === this.#compared) return;

        const stored = masterKey ? await readSealed<StoredSignIns>(sdk, "devices", masterKey) : null;
        const hasNeverLooked = masterKey && session.fresh && !security.getSnapshot().isNewIdentity;
        const confirmed = devices.map(signInKey).filter((key) => own.includes(key) || stored?.confirmed.includes(key));
        const seen = { since: stored?.since ?? (hasNeverLooked ? 0 : startedAt), confirmed: confirmed.sort() };
        this.#seen = seen;
        const computers = masterKey ? await this.#readComputers(devices, stored?.computers ?? {}) : {};
        this.#publish();

        // Only additions are written. Another device may know sign-ins that this one has not loaded yet.
        const isMissing =
            !stored ||
            confirmed.some((key) => !stored.confirmed.includes(key)) ||
            Object.keys(computers).some((key) => !stored.computers?.[key]);
        if (masterKey && isMissing) await writeSealed(sdk, "devices", masterKey, { ...seen, computers });
        this.#compared = compared;
    }

    /** Returns the valid proofs of the current sign-ins, with that of this device. */
    async #readComputers(
        devices: readonly Device[],
        stored: Record<string, ComputerProof>,
    ): Promise<Record<string, ComputerProof>> {
        const { userId, shared } = this.client.session;
        const proofs: Record<string, ComputerProof> = {};
        for (const device of devices) {
            const key = proofKey(device);
            const proof = stored[key] ?? (device.isCurrent && shared ? await proveComputer(userId, key) : undefined);
            const computer = device.isCurrent ? proof?.key : await computerOf(userId, key, proof);
            if (!proof || !computer) continue;

            proofs[key] = proof;
            this.#computers.set(key, computer);
        }
        return proofs;
    }

    /** Remembers the computers of the sign-ins that need no answer. */
    async #learnComputers(announced: readonly Device[]): Promise<void> {
        const trusted = (this.client.devices.getSnapshot() ?? []).filter((device) => !announced.includes(device));
        const computers = trusted.flatMap((device) => this.#computers.get(proofKey(device)) ?? []);
        if (computers.every((computer) => this.#usualComputers.includes(computer))) return;

        this.#usualComputers = [...new Set([...this.#usualComputers, ...computers])].slice(-COMPUTERS_MAX);
        await (await openVault()).put(COMPUTERS_ENTRY, this.#usualComputers);
    }

    #isAwaitingProof(device: Device): boolean {
        const key = proofKey(device);
        if (!device.isShared || this.#usualComputers.length === 0 || this.#computers.has(key)) return false;

        if (!this.#isAwaited.has(key)) {
            this.#isAwaited.set(key, true);
            setTimeout(() => {
                this.#isAwaited.set(key, false);
                this.#publish();
            }, PROOF_WAIT_MS);
        }
        return this.#isAwaited.get(key)!;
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
        const isUsual = (device: Device): boolean =>
            this.#usualComputers.includes(this.#computers.get(proofKey(device)) ?? "");
        const recognised = found.filter((device) => isRecognised(device) || isUsual(device));
        this.#learnComputers(found).catch(logged("newSignIns"));
        if (recognised.length > 0 || (devices && !this.#isComplete))
            this.confirm(...recognised).catch(logged("newSignIns"));
        else this.set(found.filter((device) => !this.#isAwaitingProof(device)));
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
