// A person's browser, and what she does in it. It knows only what is on the screen, so it works with any version.
import { readFile } from "node:fs/promises";
import { signIn, until } from "../harness.mjs";
import { drawn, saved, settled } from "../signs.mjs";
import { trafficOf } from "../traffic.mjs";
import { installEyes, installKeyRecorder, installNotifications, installTimerWatch } from "./inPage.mjs";
import { MAIN } from "./observer.mjs";
import { storedTexts } from "./storedTexts.mjs";
import { WORD, wordsIn } from "./words.mjs";

/** A tall window needs less scrolling. */
const WINDOW = { width: 1400, height: 1400, reducedMotion: "reduce" };
const FIELD = ".main .cmp textarea";
const SEARCH_FIELD = ".search-field input";

export class Screen {
    /** The notifications that the system shows. */
    notifications = [];
    /** The words of all notifications so far. */
    notified = new Set();
    /** Is called with the words that enter the page. */
    onShown = () => {};

    /** @param {import("./front.mjs").Front} front */
    static async signIn(browser, front, person, { isShared = false } = {}) {
        const screen = Object.assign(new Screen(), { browser, front });
        // On a shared computer, nothing is read without the server.
        const serviceWorkers = isShared ? "block" : "allow";
        const prepare = (context) => screen.#prepare(context);
        screen.page = await browser.visit(front, { ...WINDOW, serviceWorkers, prepare });

        if (isShared) await screen.page.check('input[name="shared"]');
        await signIn(screen.page, person);

        return screen;
    }

    async #prepare(context) {
        this.context = context;
        await context.exposeFunction("reportShown", (sightings) => this.onShown(sightings));
        await context.exposeFunction("notificationCentre", (verb, one) => this.#notify(verb, one));

        await context.addInitScript(installEyes, WORD.source);
        await context.addInitScript(installNotifications);
        await context.addInitScript(installKeyRecorder);
        await context.addInitScript(installTimerWatch);
    }

    #notify(verb, one) {
        const isReplaced = ({ id, tag }) => id === one.id || (tag && tag === one.tag);
        if (verb !== "list") this.notifications = this.notifications.filter((other) => !isReplaced(other));
        if (verb === "show") this.notifications.push(one);
        for (const word of wordsIn(one?.body ?? "")) this.notified.add(word);

        return this.notifications;
    }

    /** Closes the page. While the browser would ask a question, she stays. */
    async close() {
        const { page } = this;
        await saved(page);
        await page.close();

        this.notifications = this.notifications.filter(({ isOfPage }) => !isOfPage);
    }

    async open(path = "/") {
        this.page = await this.context.newPage();
        this.page.on("pageerror", (error) => this.browser.faults.push(`thrown: ${error.stack || error}`));
        trafficOf(this.page);

        await this.page.goto(this.front.url + path);
        await this.page.waitForSelector(".side .rrow");
    }

    /** If the dialog says that something is not sent yet, she waits for that. */
    async signOut() {
        const { page } = this;
        const form = page.locator('input[name="user"]');
        const confirm = page.locator(".dlg footer").getByRole("button", { name: /^Sign out/, disabled: false });

        await page.click(".rail .me");
        await page.getByRole("menuitem", { name: "Sign out" }).click();
        await until("she is signed out", async () => {
            await confirm.evaluateAll((buttons) => buttons[0]?.click());
            return form.isVisible();
        });
    }

    /** Waits until the page has handled all that the server has for it. */
    async catchUp() {
        if (!this.front.isCut) await settled(this.front.server, this.page);
    }

    setAway(isAway) {
        return this.page.evaluate((value) => {
            globalThis.isAway = value;
            dispatchEvent(new Event(value ? "blur" : "focus"));
        }, isAway);
    }

    /** Returns the words and controls on the screen, when no request or short timer is pending, and it stays the same. */
    look() {
        const { page } = this;
        const traffic = trafficOf(page);

        return until("the screen is at rest", async () => {
            const started = traffic.open.size === 0 && traffic.started;
            const look = await page.evaluate(async () => {
                const before = document.body.textContent;
                await globalThis.shortTimers();
                await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));

                // A panel is empty until its code has been compiled.
                const isLoading = document.querySelector("main:empty, aside:empty") !== null;

                return !isLoading && before === document.body.textContent && globalThis.observer.look();
            });

            return started === traffic.started && look;
        });
    }

    async scroll(place, direction) {
        return this.page.evaluate((input) => globalThis.observer.scroll(...input), [place, direction]);
    }

    /** Closes menus and dialogs, and goes to an address without loading the page again. */
    async go(path) {
        await until("nothing covers the page", async () => {
            if (!(await this.page.evaluate(() => globalThis.observer.prepareEscape()))) return true;
            await this.page.keyboard.press("Escape");
            await drawn(this.page);
        });

        await this.page.evaluate((address) => {
            if (location.pathname === address) return;
            history.pushState(null, "", address);
            dispatchEvent(new PopStateEvent("popstate"));
        }, path);
    }

    async goHome() {
        await this.go("/");
        await this.page.getByRole("button", { name: "All", exact: true }).click();
    }

    async goToRoom({ roomId, name }) {
        await this.go(`/chats/${encodeURIComponent(roomId)}`);
        await this.page.waitForSelector(`.main:has(h2:has-text("${name}")) .cmp textarea`);
    }

    /** Follows the link to a message, and returns its row. */
    async goToMessage({ room, id, scope }) {
        const segments = scope === MAIN ? [room.roomId, "event", id] : [room.roomId, "thread", scope, id];
        await this.go(`/chats/${segments.map(encodeURIComponent).join("/")}`);

        return this.page.locator(`article[data-event="${id}"]`).last();
    }

    /** Chooses an action of a message. */
    async act(message, label) {
        const row = await this.goToMessage(message);
        await row.focus();

        const isDirect = label === "Reply";
        await row.getByRole("button", { name: isDirect ? label : "More", exact: true }).click();
        if (!isDirect) await this.page.getByRole("menuitem", { name: label, exact: true }).click();
    }

    async download(message) {
        const row = await this.goToMessage(message);
        await Promise.all([this.page.waitForEvent("download"), row.getByRole("button", { name: "Download" }).click()]);
    }

    type(text) {
        return this.page.fill(FIELD, text);
    }

    draft() {
        return this.page.inputValue(FIELD);
    }

    /** Sends a text in the open room, and returns its row. */
    async send(text) {
        await this.type(text);
        await this.page.press(FIELD, "Enter");

        return this.page.locator("article.own", { hasText: text });
    }

    /** Returns the id of an own message when the server has it. */
    idOf(text) {
        return this.page.locator("article.own[data-event]", { hasText: text }).first().getAttribute("data-event");
    }

    async schedule(text) {
        await this.type(text);
        await this.page.click('.main .cmp button[aria-label="Send later"]');
        await this.page.click('.dlg .chip:has-text("In 1 hour")');
        await this.page.click('.dlg footer button:has-text("Schedule")');
        await this.#scheduled(text).waitFor();
    }

    async cancelScheduled(text) {
        await this.#scheduled(text).locator("button[aria-haspopup]").click();
        await this.page.getByRole("menuitem", { name: /^Delete/ }).click();
        await this.#scheduled(text).waitFor({ state: "detached" });
    }

    #scheduled(text) {
        return this.page.locator(".scheduled li", { hasText: text });
    }

    /** Searches in the field that is on the screen, and returns the texts of the hits. */
    async find(words) {
        const { page } = this;
        const count = page.getByRole("status").filter({ hasText: /\d results?\b/ });

        await page.fill(SEARCH_FIELD, "");
        await count.waitFor({ state: "hidden" });
        await page.fill(SEARCH_FIELD, words);
        await count.waitFor();

        return page.locator(".result").allTextContents();
    }

    /** Returns the text of the file. */
    async export(room, format) {
        const { page } = this;
        await this.go(`/chats/${encodeURIComponent(room.roomId)}/details`);
        await page.click('.pane .tiles button:has-text("More")');
        await page.getByRole("menuitem", { name: "Export chat" }).click();
        await page.getByRole("radio", { name: format }).check();

        const start = page.locator(".dlg footer").getByRole("button", { name: "Export" });
        const [download] = await Promise.all([page.waitForEvent("download"), start.click()]);

        return readFile(await download.path(), "utf8");
    }

    /** All that the browser stores, as texts with their places. */
    stored() {
        const isData = ({ path, mayBeCached }) => mayBeCached && path.startsWith("/_");
        const cached = [...new Set(this.front.requests.filter(isData).map(({ path }) => path))];
        const read = () => this.page.evaluate(storedTexts, { cached, token: trafficOf(this.page).token });

        return until("the storage can be read", read);
    }
}
