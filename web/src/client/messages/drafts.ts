/** Unsent text of each room, stored encrypted on this device. */
import { Store } from "../../model/store.ts";
import type { Vault } from "../session/vault.ts";
import { logFailure } from "../../model/failureLog.ts";

const PREFIX = "draft/";
const SAVE_DELAY_MS = 400;

export class Drafts extends Store<ReadonlyMap<string, string>> {
    readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();

    private constructor(
        private readonly vault: Vault,
        drafts: Map<string, string>,
    ) {
        super(drafts);
    }

    static async open(vault: Vault): Promise<Drafts> {
        const drafts = new Map<string, string>();
        for (const name of await vault.names()) {
            if (!name.startsWith(PREFIX)) continue;
            const text = await vault.get<string>(name);
            if (text) drafts.set(name.slice(PREFIX.length), text);
        }
        return new Drafts(vault, drafts);
    }

    get(roomId: string): string {
        return this.getSnapshot().get(roomId) ?? "";
    }

    put(roomId: string, text: string): void {
        if (this.get(roomId) === text) return;
        const all = new Map(this.getSnapshot());
        if (text.trim() === "") all.delete(roomId);
        else all.set(roomId, text);
        this.set(all);
        clearTimeout(this.#timers.get(roomId));
        this.#timers.set(
            roomId,
            setTimeout(() => void this.#save(roomId), SAVE_DELAY_MS),
        );
    }

    /** Stores all drafts immediately. */
    async flush(): Promise<void> {
        await Promise.all([...this.#timers.keys()].map((roomId) => this.#save(roomId)));
    }

    async #save(roomId: string): Promise<void> {
        clearTimeout(this.#timers.get(roomId));
        this.#timers.delete(roomId);
        const text = this.get(roomId);
        try {
            if (text === "") await this.vault.remove(PREFIX + roomId);
            else await this.vault.put(PREFIX + roomId, text);
        } catch (error) {
            logFailure("drafts", error);
            // On a full device the draft stays in memory.
        }
    }
}
