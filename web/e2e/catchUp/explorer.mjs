// Visits the views of the client without a list of them: it follows links, presses buttons and scrolls lists.
//
// A tour goes depth first, and presses each control once in each room. A control that has led to no word is not pressed
// again in other rooms or tours, until `forget`. The page is never reloaded, so whatever a view has kept stays.
import { until } from "../until.mjs";
import { COMMON_WORD } from "./words.mjs";

/** The labels of the buttons that change something. */
const CHANGES =
    /^(send|delete|remove|leave|(un)?pin\b|save\b|remind|done|mark|mute|sign out|lock|do not disturb|dark|light|react|reply\b|edit\b|copy|download|don’t|try again|dismiss|discard|later|not now|turn on|set up|join|notes to self|ring|link$|.*\bcall\b)/i;
/** This dialog is meant to show what an edit has replaced. */
const VERSIONS = /versions|history/i;
/** A tour that causes one of these requests has pressed a button that `CHANGES` lacks. */
const WRITES =
    /\/(send|redact|state|leave|logout|createRoom|invite|tags|pushrules|delayed_events|io\.alphorn\.saved)\b/;

/** @typedef {{ name: string, kind: string, path: string, href?: string, isTried?: boolean }} Stop */

export class Explorer {
    /** For the name of each control, the name of the one that has revealed it. */
    #openers = new Map();
    #tried = new Set();
    /** The names of the controls that lead to words. */
    #fruitful = new Set();
    /** @type {Stop[]} Those of the last tour that have shown new words. */
    views = [];
    presses = 0;

    /** @param {import("./screen.mjs").Screen} screen */
    constructor(screen) {
        this.screen = screen;
    }

    forget() {
        this.#tried.clear();
    }

    /** Calls `onLook(look, way)` for each state of the screen. */
    async tour(onLook) {
        const { screen } = this;
        const stops = new Map();
        const scrolled = new Set();
        const visit = async (way, opener) => {
            const look = await screen.look();
            this.#collect(stops, look, opener);
            await onLook(look, way);

            return look;
        };

        await screen.goHome();
        this.views = [];
        let look = await visit("the start page");

        for (let stop = this.#next(stops); stop; stop = this.#next(stops)) {
            stop.isTried = true;
            const requests = screen.front.requests.length;
            const before = await this.#press(stop, look);
            const way = `${stop.name} at ${stop.path}`;
            look = await visit(way, before && stop.name);
            if (!before) continue;

            this.#judge(stop, before, look);
            for (const place of look.scrollers) {
                const list = `${place} ${look.path.replace(/\/(event|search|pinned|details)\b.*/, "")}`;
                if (scrolled.has(list)) continue;

                scrolled.add(list);
                for (const direction of [-1, 1]) while (await screen.scroll(place, direction)) look = await visit(way);
            }

            const write = screen.front.requests
                .slice(requests)
                .find((one) => one.method !== "GET" && WRITES.test(one.path));
            if (write) throw new Error(`pressing ${way} has changed something: ${write.path}`);
        }

        await screen.goHome();
    }

    /** Opens one of `views` again. */
    async reopen(stop) {
        await this.#press(stop, await this.screen.look());
    }

    #collect(stops, { path, controls }, opener) {
        for (const control of controls.filter((one) => isHarmless(one, path))) {
            const { name, kind, href } = control;
            const key = keyOf(control, path);
            if (!this.#openers.has(name)) this.#openers.set(name, opener);
            if (!stops.has(key)) stops.set(key, { name, kind, href, path, key });
        }
    }

    #next(stops) {
        const isWorthwhile = ({ name }) => !this.#tried.has(name) || this.#fruitful.has(name);

        return [...stops.values()].findLast((stop) => !stop.isTried && isWorthwhile(stop));
    }

    #judge(stop, before, after) {
        const idOf = ({ text, place }) => `${text} ${place}`;
        // A link can lead to the view that is open already.
        const known = new Set(before.sightings.filter((one) => stop.kind !== "link" || one.isInList).map(idOf));

        this.#tried.add(stop.name);
        if (after.sightings.every((one) => known.has(idOf(one)))) return;

        this.views.push(stop);
        for (const name of this.#wayTo(stop.name)) this.#fruitful.add(name);
    }

    /** The name of a control, and those of its openers, the nearest first. */
    #wayTo(name) {
        const way = [];
        for (let at = name; at && !way.includes(at); at = this.#openers.get(at)) way.push(at);

        return way;
    }

    /** Returns the screen before the press, or null if the control does not exist any more. */
    async #press(stop, present) {
        const { screen } = this;
        const isOffered = ({ controls, path }) => controls.some((one) => keyOf(one, path) === stop.key);
        let look = present;
        this.presses += 1;

        if (!isOffered(look)) {
            // A panel that stays open would also stay on its last page.
            if (look.path === stop.path && stop.kind !== "link") await screen.go("/").then(() => screen.look());
            await screen.go(stop.kind === "link" ? stop.href : stop.path);
            if (stop.kind === "link") return look;
            look = await screen.look();
        }

        const openers = this.#wayTo(stop.name).slice(1);
        while (!isOffered(look)) {
            const canOpen = (name) =>
                look.controls.some((one) => one.name === name && !one.isOn && one.kind !== "link");
            const nearest = openers.findIndex(canOpen);
            if (nearest === -1) return null;

            await this.#operate(look.controls.find(({ name }) => name === openers[nearest]));
            openers.length = nearest;
            look = await screen.look();
        }

        const control = look.controls.find(({ name }) => name === stop.name);
        if (control.isOn) return null;

        return (await this.#operate(control)) ? look : null;
    }

    async #operate({ name, kind }) {
        const { page } = this.screen;
        const isThere = await page.evaluate((wanted) => globalThis.observer.press(wanted), name);
        if (isThere && kind === "search") await until("the search has ended", () => this.screen.find(COMMON_WORD));

        return isThere;
    }
}

/** A control of a room is another one in each room. */
function keyOf({ name, isShared }, path) {
    return isShared ? name : `${name} ${path.split("/", 3).join("/")}`;
}

/** The buttons of forms, and of the pages beside the chats, such as the settings, all change something. */
function isHarmless({ kind, label, isInForm, leavesClient }, path) {
    if (kind !== "button") return kind !== "field" && !leavesClient;

    return /^\/(chats|$)/.test(path) && !isInForm && !CHANGES.test(label) && !VERSIONS.test(label);
}
