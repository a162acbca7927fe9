/** History recovery of one signed-in person: asks the server when something may have changed. */
import { ClientEvent, type MatrixEvent, type ReceivedToDeviceMessage } from "matrix-js-sdk";
import { debounceOnce } from "../../../model/store.ts";
import type { AlphornClient } from "../../client.ts";
import { toFailure } from "../../failures.ts";
import { RecoveryApi, REQUEST_CHANGED } from "./api.ts";
import { Identities } from "../../sdk/identities.ts";
import { DECISION, KeySealing } from "./keySealing.ts";
import { OfficerRequests } from "./officerRequests.ts";
import { OwnRequest } from "./ownRequest.ts";
import { logged, logFailure } from "../../../model/failureLog.ts";

const UPDATE_INTERVAL_MS = 3_600_000;
const RETRY_MS = 20_000;
const DEBOUNCE_MS = 300;

export class Recovery {
    readonly sealing: KeySealing;
    readonly ownRequest: OwnRequest;
    readonly officerRequests: OfficerRequests;
    readonly #api: RecoveryApi;
    #updates: Promise<void> = Promise.resolve();
    #running = false;

    constructor(private readonly client: AlphornClient) {
        const { sdk } = client;
        const identities = new Identities(sdk);
        this.#api = new RecoveryApi(sdk);
        const refresh = (): Promise<void> => this.update();
        this.sealing = new KeySealing(sdk, this.#api, identities, refresh);
        const sealAgain = async (): Promise<void> => this.sealing.update(await this.#api.policy(), true);
        this.ownRequest = new OwnRequest(sdk, this.#api, identities, sealAgain, refresh);
        this.officerRequests = new OfficerRequests(sdk, this.#api, identities);
    }

    /** Follows the server until the returned function is called. */
    start(): () => void {
        const { sdk, security, synced } = this.client;
        this.#running = true;
        const onMessage = ({ message }: ReceivedToDeviceMessage): void =>
            void (message.type === REQUEST_CHANGED && this.#updateSoon());
        const onAccountData = (event: MatrixEvent): void => void (event.getType() === DECISION && this.#updateSoon());
        let keys = "";
        const onSecurity = (): void => {
            const { state, canDecryptBackup } = security.getSnapshot();
            const before = keys;
            keys = `${state} ${canDecryptBackup}`;
            if (keys !== before) this.#updateSoon();
        };
        sdk.on(ClientEvent.ReceivedToDeviceMessage, onMessage);
        sdk.on(ClientEvent.AccountData, onAccountData);
        const unsubscribe = [security.subscribe(onSecurity), synced.subscribe(this.#updateSoon)];
        const timer = setInterval(this.#updateSoon, UPDATE_INTERVAL_MS);
        onSecurity();
        return () => {
            this.#running = false;
            clearInterval(timer);
            for (const end of unsubscribe) end();
            sdk.off(ClientEvent.ReceivedToDeviceMessage, onMessage);
            sdk.off(ClientEvent.AccountData, onAccountData);
        };
    }

    /** One update after the other. */
    update(): Promise<void> {
        const update = this.#updates.then(async () => {
            const policy = await this.#api.policy();
            await this.ownRequest.update(policy);
            await this.officerRequests.update(policy);
            await this.sealing.update(policy);
        });
        this.#updates = update.catch(logged("recovery"));
        return update;
    }

    readonly #updateSoon = debounceOnce(() => {
        if (!this.#running || !this.client.synced.getSnapshot()) return;
        this.update().catch((error: unknown) => {
            if (toFailure(error).kind !== "offline") logFailure("history recovery is not up to date", error);
            setTimeout(this.#updateSoon, RETRY_MS);
        });
    }, DEBOUNCE_MS);
}

const instances = new WeakMap<AlphornClient, Recovery>();

export function recoveryOf(client: AlphornClient): Recovery {
    const recovery = instances.get(client) ?? new Recovery(client);
    instances.set(client, recovery);
    return recovery;
}
