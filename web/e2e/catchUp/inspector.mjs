// Looks for withdrawn words wherever the reader's browser could have them, and for living ones where they belong.
import { until } from "../until.mjs";
import { Explorer } from "./explorer.mjs";
import { COMMON_WORD, wordsIn } from "./words.mjs";

/** A run that has failed does not wait long for further faults. */
const PATIENCE_AFTER_FAULT_MS = 4_000;
const LIVING_SEARCHES = 2;
/** The explorer is not told of these places. Unless it finds words in all of them, it is broken. */
const LANDMARKS = [".msg", ".quote", ".pinned-row", ".saved-row", ".result", ".frow", ".rrow", ".cmp"];

/** @typedef {{ text: string, place: string }} Sighting */

export class Inspector {
    faults = [];
    checks = 0;
    /** The places where words were seen, and the words. */
    #places = new Set();
    #seen = new Set();
    #reported = new Set();

    /**
     * @param {import("./colleagues.mjs").Colleagues} ward
     * @param {import("./screen.mjs").Screen} screen
     */
    constructor(ward, screen, patienceMs) {
        Object.assign(this, { ward, screen, patienceMs, words: ward.words, explorer: new Explorer(screen) });

        screen.onShown = (sightings) => {
            for (const one of sightings.filter(({ text }) => this.words.get(text)?.state === "buried"))
                this.#report("a withdrawn word never comes back", one);
        };
    }

    /** `isThere` is asked until it agrees. Returns false, and notes a fault, if it never does. */
    async expect(promise, detail, isThere) {
        const isKept = await this.#eventually(isThere);
        if (!isKept) this.#fail(promise, detail);

        return isKept;
    }

    /** The view that is open, and the notifications. */
    async checkScreen(way) {
        await this.#expectNone(
            `no view shows a withdrawn word (${way})`,
            async () => (await this.screen.look()).sightings,
        );
        await this.#expectNone("no notification has a withdrawn word", () =>
            [...wordsIn(JSON.stringify(this.screen.notifications))].map((text) => ({ text, place: "notification" })),
        );
    }

    /** Visits all views. `meanwhile(look)` can change messages while a view is open. */
    async checkViews(meanwhile) {
        this.#seen.clear();

        await this.explorer.tour(async (look, way) => {
            this.checks += 1;
            for (const { text, place } of look.sightings) {
                this.#places.add(place);
                this.#seen.add(text);
            }

            if (this.#newFaultsIn(look.sightings).length > 0) await this.checkScreen(way);
            await meanwhile?.(look, way);
        });

        const unreached = LANDMARKS.filter((one) => ![...this.#places].some((place) => place.split(" ").includes(one)));
        if (unreached.length > 0) throw new Error(`the explorer has seen no word in ${unreached.join(", ")}`);
    }

    /** The last tour may have passed a message before it was decrypted. Then she follows its link. */
    async checkLiving() {
        for (const message of this.#messages.filter(({ word }) => !this.#seen.has(word.text))) {
            const row = await this.screen.goToMessage(message);
            const shows = async () => (await row.evaluateAll((rows) => rows[0]?.outerHTML)).includes(message.word.text);
            await this.expect("a living message is shown", storyOf(message.word), shows);
        }
    }

    /** Searches for the words that were withdrawn since the last inspection, or for all. */
    async checkSearch({ isComplete }) {
        const { screen, ward } = this;
        await screen.go("/chats/search");

        // These hits show that the index has caught up.
        for (const room of screen.front.isCut ? [] : ward.lastingRooms) {
            const texts = room.existing.filter(({ isFile }) => !isFile);
            for (const { word } of [texts.at(-1), ...Array.from({ length: LIVING_SEARCHES }, () => ward.pick(texts))]) {
                const isFound = async () => (await screen.find(word.text)).some((hit) => hit.includes(word.text));
                await this.expect("a living word is found", storyOf(word), isFound);
            }
        }

        await this.#expectNone("no hit shows a withdrawn word", async () =>
            [...wordsIn((await screen.find(COMMON_WORD)).join())].map((text) => ({ text, place: "search" })),
        );

        for (const { text, kind } of isComplete ? this.words.withdrawn : this.words.inState("gone")) {
            const hits = async () => ((await screen.find(text)).length > 0 ? [{ text, place: "search" }] : []);
            if (kind === "word" && !this.#reported.has(`${text} search`))
                await this.#expectNone("a withdrawn word is not found", hits);
        }
        await screen.find(COMMON_WORD);
    }

    async checkExport(room, format) {
        const found = wordsIn(await this.screen.export(room, format));
        const place = `export as ${format}`;
        this.checks += 1;

        for (const one of this.#newFaultsIn([...found].map((text) => ({ text, place }))))
            this.#report("no export has a withdrawn word", one);
        for (const { word } of room.existing.filter((message) => !found.has(message.word.text)))
            this.#fail(`the ${place} has each living message`, storyOf(word));
    }

    checkStorage() {
        return this.#expectNone("nothing withdrawn is stored", () => this.#stored(this.screen, this.words.withdrawn));
    }

    /** Unless the observer finds each kind of thing that the client stores of living messages, it is blind. */
    async checkSightOfStorage() {
        await until("the observer finds living messages in the storage", async () => {
            const found = await this.#stored(this.screen, this.words.inState("living"));
            const has = (kind, isEncrypted) =>
                found.some(
                    ({ text, place }) =>
                        this.words.get(text).kind === kind && place.endsWith("decrypted") === isEncrypted,
                );

            return has("word", true) && has("word", false) && has("trace", false);
        });
    }

    /** After signing out, living words must be gone too. */
    async checkSignedOut(screen) {
        const all = this.words.inState("living", "leaving", "gone", "buried");
        let left;

        await this.#eventually(async () => {
            left = await this.#stored(screen, all);
            return left.length === 0;
        });
        for (const one of left) this.#report("signing out leaves nothing", one);
    }

    checkAddresses() {
        const path = this.screen.front.requests.map((one) => one.path).find((one) => wordsIn(one).size > 0);
        this.checks += 1;

        if (path) this.#fail("no address has a word", path);
    }

    get #messages() {
        return this.ward.rooms.flatMap((room) => room.existing);
    }

    async #stored(screen, entries) {
        const texts = await screen.stored();

        return entries.flatMap(({ text }) =>
            texts.filter((one) => one.text.includes(text)).map(({ place }) => ({ text, place })),
        );
    }

    /** @param {Sighting[]} sightings */
    #newFaultsIn(sightings) {
        return sightings.filter(
            ({ text, place }) => this.words.isWithdrawn(text) && !this.#reported.has(`${text} ${place}`),
        );
    }

    /** A device needs a moment to follow a change, so `read` is repeated while it finds something. */
    async #expectNone(promise, read) {
        let found;
        await this.#eventually(async () => {
            found = this.#newFaultsIn(await read());
            return found.length === 0;
        });

        if (!found) throw new Error(`could not check that ${promise}`);
        for (const one of found) this.#report(promise, one);
    }

    #eventually(check) {
        const patienceMs =
            this.faults.length > 0 ? Math.min(this.patienceMs, PATIENCE_AFTER_FAULT_MS) : this.patienceMs;
        this.checks += 1;

        return until("", check, patienceMs).then(
            () => true,
            () => false,
        );
    }

    /** @param {Sighting} sighting */
    #report(promise, { text, place }) {
        if (this.#reported.has(`${text} ${place}`)) return;

        this.#reported.add(`${text} ${place}`);
        this.#fail(promise, `in ${place}: ${storyOf(this.words.get(text))}`);
    }

    #fail(promise, detail) {
        this.faults.push(promise);
        console.log(`broken: ${promise}: ${detail}`);
    }
}

/** @param {import("./words.mjs").Entry} entry */
export function storyOf({ kind, text, story }) {
    return [...(kind === "word" ? [text] : []), ...story].join("; ");
}
