/** The last known state of the open incidents, so that their checklists work without a server. */
import { Store } from "../../model/store.ts";
import { toFailure } from "../failures.ts";
import { serverNow } from "../serverTime.ts";
import type { StoredValue } from "../storedValue.ts";
import type { AlertsApi, Schemas } from "./api.ts";

const INCIDENTS_MAX = 20;
/** A page of the list can be empty for somebody who sees few incidents. */
const PAGES_MAX = 5;

export interface IncidentCopy {
    details: Schemas["IncidentDetails"];
    receivedAt: number;
}

export class OpenIncidents extends Store<readonly IncidentCopy[]> {
    readonly #restored: Promise<void>;
    /** Counts confirmed ticks. A response that was requested before one would undo it. */
    #ticks = 0;

    constructor(
        private readonly api: AlertsApi,
        private readonly stored: StoredValue<readonly IncidentCopy[]>,
    ) {
        super([]);
        this.#restored = stored.read().then((copies) => this.set(copies ?? []));
    }

    /** Requests an incident, and updates its copy. */
    async load(id: string): Promise<Schemas["IncidentDetails"]> {
        await this.#restored;
        const ticks = this.#ticks;

        try {
            const details = await this.api.incident(id, null);
            if (ticks === this.#ticks)
                this.#replace(id, details.incident.closed_at ? null : { details, receivedAt: serverNow() });
            return details;
        } catch (error) {
            if (["forbidden", "not-found"].includes(toFailure(error).kind)) this.#replace(id, null);
            throw error;
        }
    }

    /** Updates all copies. Throws unless they are stored. */
    async store(): Promise<void> {
        await this.#restored;
        const ids = await this.#openIds();
        this.set(this.getSnapshot().filter(({ details }) => ids.includes(details.incident.id)));

        for (const id of ids) await this.load(id);
        await this.stored.write(this.getSnapshot());
    }

    confirmTick(id: string, task: number, doneAt: number | null): void {
        this.#ticks += 1;
        const copy = this.getSnapshot().find(({ details }) => details.incident.id === id);
        if (!copy) return;

        const checklist = copy.details.checklist.map((one, index) =>
            index === task ? { ...one, done_at: doneAt } : one,
        );
        this.#replace(id, { ...copy, details: { ...copy.details, checklist } });
    }

    async #openIds(): Promise<string[]> {
        const ids: string[] = [];
        let from: number | null = null;

        for (let page = 0; page < PAGES_MAX && ids.length < INCIDENTS_MAX; page++) {
            const { incidents, next } = await this.api.incidents(false, from);
            ids.push(...incidents.map(({ id }) => id));
            from = next;
            if (!from) break;
        }
        return ids.slice(0, INCIDENTS_MAX);
    }

    #replace(id: string, copy: IncidentCopy | null): void {
        const before = this.getSnapshot().find(({ details }) => details.incident.id === id);
        const others = this.getSnapshot().filter((other) => other !== before);
        this.set((copy ? [...others, copy] : others).slice(-INCIDENTS_MAX));

        if (JSON.stringify(before?.details) !== JSON.stringify(copy?.details))
            void this.stored.write(this.getSnapshot());
    }
}
