/** Public information about the organisation. Does not load the SDK. */
import { NO_ORGANISATION, parseOrganisation, type Organisation } from "../model/organisation.ts";
import { Store } from "../model/store.ts";
import { baseUrl, networkFetch } from "./network.ts";
import { logFailure } from "../model/failureLog.ts";

const STORAGE_KEY = "alphorn.organisation";

/** Several parts of the page need it when they start. */
const FRESH_MS = 30_000;

export class OrganisationStore extends Store<Organisation> {
    /** The last request, unless it has failed. */
    #latest: { at: number; stored: Promise<void> } | null = null;

    constructor() {
        super(NO_ORGANISATION);
        try {
            const stored = localStorage.getItem(STORAGE_KEY);
            if (stored) this.set(parseOrganisation(JSON.parse(stored)));
        } catch (error) {
            logFailure("organisation", error);
            // Without storage it is loaded from the server.
        }
    }

    /** After a failure the stored copy remains: it is needed when no server answers. */
    load(maxAgeMs = FRESH_MS): Promise<void> {
        return this.store(maxAgeMs).catch((error: unknown) => logFailure("organisation", error));
    }

    /** Like `load`, but throws unless the response is stored. */
    store(maxAgeMs = FRESH_MS): Promise<void> {
        if (this.#latest && performance.now() - this.#latest.at < maxAgeMs) return this.#latest.stored;

        const latest = { at: performance.now(), stored: this.#fetch() };
        this.#latest = latest;
        latest.stored.catch(() => {
            if (this.#latest === latest) this.#latest = null;
        });
        return latest.stored;
    }

    async #fetch(): Promise<void> {
        const response = await networkFetch(`${baseUrl()}/_alphorn/v1/organisation`);
        if (!response.ok) throw new TypeError(`no organisation: ${response.status}`);

        const body: unknown = await response.json();
        this.set(parseOrganisation(body));
        localStorage.setItem(STORAGE_KEY, JSON.stringify(body));
    }
}
