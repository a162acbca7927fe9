/** The language in which this user gets alerts: null if the profile has none, and undefined until that is known. */
import { Store } from "../../model/store.ts";

const LANGUAGE_FIELD = "io.alphorn.language";

export class ProfileLanguage extends Store<string | null | undefined> {
    constructor(private readonly setField: (name: string, value: string) => Promise<void>) {
        super(undefined);
    }

    /** Takes the profile that the client loads at each start. */
    receive(profile: Record<string, unknown>): void {
        const value = profile[LANGUAGE_FIELD];
        this.set(typeof value === "string" && value ? value : null);
    }

    async choose(language: string): Promise<void> {
        await this.setField(LANGUAGE_FIELD, language);
        this.set(language);
    }

    /** A device's language fills an empty field, and replaces another only if it was chosen for this sign-in. */
    async adopt(device: { language: string; isChosen: boolean; isShared: boolean }): Promise<void> {
        const stored = this.getSnapshot();
        // Even in an empty field, a shared computer's language would overrule that of the person's phone.
        if (device.isShared || stored === device.language) return;
        if (stored === null || device.isChosen) await this.choose(device.language);
    }
}
