// What happens in the test of withdrawn words. In each round, colleagues write, and the reader makes copies of their
// messages. Then she is absent in some way while those are withdrawn, and the inspector looks at her return.
import { offlineReady, until } from "../harness.mjs";
import { letTimePass } from "../signs.mjs";
import { Inspector, storyOf } from "./inspector.mjs";
import { Screen } from "./screen.mjs";

export const ABSENCES = ["stays", "is offline", "has closed the page", "starts without the server"];

/** The newest messages of a room expire this long after it gets its lifetime, and the others at once. */
const LIFETIME_MS = 15_000;
/** Longer than a deletion can be undone. */
const DEPARTURE_MS_MAX = 7_000;
const HESITATION_MS_MAX = 1_500;
const CHANGE_SHARE = 0.6;
const GAP_SHARE = 0.6;
const FORMATS = ["HTML", "JSON"];

export class Shift {
    /** The places in which a message was changed before her eyes. */
    #watched = new Set();

    /** @param {import("./colleagues.mjs").Colleagues} ward */
    static async begin(ward, browser, front, patienceMs) {
        const screen = await Screen.signIn(browser, front, ward.reader);
        // With the dehydrated one.
        await ward.introduce(2);
        await offlineReady(screen.page);

        const inspector = new Inspector(ward, screen, patienceMs);

        return Object.assign(new Shift(), { ward, browser, front, screen, inspector });
    }

    #chance(share) {
        return this.ward.random() < share;
    }

    /** Each room gets every kind of message, and every kind of copy. */
    async write() {
        const { ward, screen, inspector } = this;
        const own = ward.pick(ward.lastingRooms);

        for (const room of ward.lastingRooms) {
            const someone = () => (ward.leaverDevice && this.#chance(0.3) ? "leaver" : "colleague");
            await screen.goToRoom(room);
            await inspector.checkScreen("the room with her last draft");
            if (room === own) await this.#writeHerself(room);

            const first = await ward.say(room, { mentions: true });
            const second = await ward.say(room, { author: ward.leaverDevice ? "leaver" : "colleague" });
            const reply = await ward.say(room, {
                author: someone(),
                scope: ward.pick([first, second]).id,
                mentions: true,
            });
            const file = await ward.attach(room, someone(), this.#chance(0.5));
            const some = () => ward.pick([first, second, reply, file]);
            await ward.say(room, { quotes: some() });
            await ward.pin(some());

            if (!file.isPicture) await screen.download(file);
            await this.#copy(ward.pick([first, second, file]), "Save for later", "saved");
            await this.#copy(ward.pick([first, second]), "Reply", "her draft replies to it");
            await screen.type("About this");
        }

        await screen.catchUp();
        ward.words.deliver();
        await ward.remind(ward.pick(ward.pick(ward.lastingRooms).existing.slice(-5)));
    }

    async #copy(message, action, what) {
        await this.screen.act(message, action);
        await this.screen.catchUp();
        this.ward.note(message, what);
    }

    /** She visits all views. In each new kind of place, a message changes while she looks at it. */
    async #watchChanges() {
        const { ward, screen, inspector } = this;
        ward.circumstances = "before her eyes";

        await inspector.checkViews(async ({ sightings }, way) => {
            for (const { text, place } of sightings) {
                const { message, state } = ward.words.get(text) ?? {};
                if (this.#watched.has(place) || state !== "living" || message?.author !== "colleague" || message.isFile)
                    continue;

                this.#watched.add(place);
                await ward.correct(message);
                await screen.catchUp();
                ward.words.deliver();
                await inspector.checkScreen(`open during the change: ${way}`);
            }
        });
    }

    /** She schedules a message, and cancels it. She sends another one, and edits it. */
    async #writeHerself(room) {
        const { ward, screen } = this;
        ward.circumstances = "by herself";

        const later = ward.compose(room, "reader", "scheduled message");
        await screen.schedule(later.text);
        await screen.cancelScheduled(later.text);
        ward.end(later, "cancelled");

        const own = await this.#sendOwn(screen, room, "reader");
        await screen.act(own, "Edit");
        await screen.page.waitForSelector(".cmp.editing");
        ward.reword(own, "edited");
        await (await screen.send(own.text)).first().waitFor();
    }

    async #sendOwn(screen, room, author) {
        const message = this.ward.compose(room, author);
        await screen.goToRoom(room);
        await screen.send(message.text);

        return this.ward.enter(message, await screen.idOf(message.text));
    }

    /** At a shared computer, a colleague deletes her message, and soon signs out or closes the page. */
    async deleteAndLeave(signsOut) {
        const { ward, inspector } = this;
        const screen = await Screen.signIn(this.browser, this.front, ward.author, { isShared: true });
        const message = await this.#sendOwn(screen, ward.pick(ward.lastingRooms), "author");
        await (await this.screen.goToMessage(message)).getByText(message.text).waitFor();

        await this.#deleteOwn(screen, message, signsOut ? "signs out" : "closes the page of a shared computer");
        await (signsOut ? screen.signOut() : screen.close());
        if (signsOut) await inspector.checkSignedOut(screen);

        await this.#checkDeletion(message);
        await screen.context.close();
        await this.screen.catchUp();
        ward.words.deliver();
    }

    async #deleteOwn(screen, message, departure) {
        // Most people leave soon.
        const pauseMs = Math.floor(this.ward.random() ** 2 * DEPARTURE_MS_MAX);
        this.ward.circumstances = `by its author, who ${departure} after ${pauseMs} ms`;

        await screen.act(message, "Delete");
        await screen.page.locator(".toast", { hasText: "Message deleted" }).waitFor();
        this.ward.end(message, "deleted");
        await letTimePass(pauseMs);
    }

    async #checkDeletion(message) {
        const { ward, inspector } = this;
        const isDeleted = () => ward.isEmptyOnServer(message);

        // One fault is not reported in every place.
        if (!(await inspector.expect("a confirmed deletion arrives", storyOf(message.word), isDeleted)))
            await ward.delete(message);
    }

    /**
     * Messages are withdrawn while she is absent.
     * @param {{ absence: string, expiring?: object, erases: boolean, isInspected: boolean }} round
     */
    async beAbsent({ absence, expiring, erases, isInspected }) {
        const { ward, screen, front } = this;
        const isClosed = ["has closed the page", "starts without the server"].includes(absence);
        const isCut = ["is offline", "starts without the server"].includes(absence);
        const sendsOwn = isInspected && absence === "has closed the page";
        const own =
            sendsOwn &&
            (await this.#sendOwn(screen, ward.pick(ward.lastingRooms.filter((room) => room !== expiring)), "reader"));

        await this.#getNotified();
        ward.circumstances = `while she ${absence}`;
        const expiresAt = expiring && (await ward.setLifetime(expiring, LIFETIME_MS));
        await screen.catchUp();

        if (own) await this.#deleteOwn(screen, own, "closes the page of her own computer");
        const path = new URL(screen.page.url()).pathname;
        if (isClosed) await screen.close();
        if (isCut) front.cut();

        await this.#withdraw(absence, erases);
        if (expiring) await letTimePass(Math.max(0, expiresAt - Date.now()));
        if (isClosed) await screen.open(path);

        if (isCut && expiring && isInspected) {
            ward.words.deliver(expiring.messages.flatMap(({ entries }) => entries));
            await this.inspectAtOnce("without the server");
            await this.inspect();
        }
        const order = isCut && isInspected && (await this.#takeBack());

        await front.restore();
        await screen.catchUp();
        if (own) await this.#checkDeletion(own);
        if (order) await this.#enterOrder(order);

        await screen.catchUp();
        ward.words.deliver();
    }

    /** She leaves a view open, and turns to another window. Each room notifies her of its last message. */
    async #getNotified() {
        const { ward, screen, inspector } = this;
        await inspector.explorer.reopen(ward.pick(inspector.explorer.views));
        await screen.setAway(true);

        for (const room of ward.lastingRooms) {
            await ward.say(room);
            const last = await ward.say(room, { mentions: true });
            ward.note(last, "notified");
            await until("she is notified", () => screen.notified.has(last.word.text));
        }
    }

    async #withdraw(absence, erases) {
        const { ward } = this;
        const gaps = ward.lastingRooms.filter(() => absence !== "stays" && this.#chance(GAP_SHARE));

        ward.circumstances = `while she ${absence}`;
        if (erases) await ward.erase();

        for (const room of ward.lastingRooms) {
            ward.circumstances = `while she ${absence}${gaps.includes(room) ? ", in a gap" : ""}`;
            const copied = room.existing.filter(({ isCopied, author }) => isCopied && author !== "leaver");
            for (const message of copied) if (this.#chance(CHANGE_SHARE)) await ward.change(message);
        }
        for (const room of gaps) await ward.causeGap(room);
    }

    /** Without the server, she takes an order back with one press, and sends its correction, which is returned. */
    async #takeBack() {
        const { ward, screen, inspector } = this;
        const room = ward.pick(ward.lastingRooms);
        const order = ward.compose(room, "reader", "order");
        const label = ward.pick(["Edit", "Don’t send"]);
        const pauseMs = Math.floor(ward.random() ** 2 * HESITATION_MS_MAX);

        await screen.goToRoom(room);
        const row = await screen.send(order.text);
        const button = row.getByRole("button", { name: label, exact: true });
        await button.waitFor();
        await letTimePass(pauseMs);
        await button.click();

        const isGone = async () => (await row.count()) === 0;
        if (!(await inspector.expect("taking back works at the first press", storyOf(order.word), isGone)))
            await until("the order is taken back", () => button.evaluateAll((all) => all[0]?.click()).then(isGone));
        if (label === "Edit")
            await until("the order is in the field", async () => (await screen.draft()).includes(order.text));

        ward.circumstances = `with "${label}" after ${pauseMs} ms, without the server`;
        ward.end(order, "taken back");

        const correction = ward.compose(room, "reader", "corrected order");
        await (await screen.send(correction.text)).waitFor();

        return correction;
    }

    async #enterOrder(order) {
        const { page } = this.screen;
        const toEnd = page.locator(".main .to-end");
        const row = page.locator("article.own[data-event]", { hasText: order.text });

        await until("the correction is sent", () =>
            toEnd.evaluateAll((all) => all[0]?.click()).then(() => row.count()),
        );
        await this.ward.enter(order, await this.screen.idOf(order.text));
    }

    /** Before she has touched anything, because no removal may wait for a room to be opened. */
    async inspectAtOnce(when) {
        await this.inspector.checkScreen(`left open, ${when}`);
        await this.inspector.checkStorage();
        await this.screen.setAway(false);
    }

    /** The tour also lets each view load the living messages. The storage comes last, because views fill it. */
    async inspect({ isComplete = false } = {}) {
        const { ward, inspector } = this;
        const isOnline = !this.front.isCut;

        if (isComplete) inspector.explorer.forget();
        await (isOnline ? this.#watchChanges() : inspector.checkViews());
        await inspector.checkSearch({ isComplete });

        if (isOnline) {
            await inspector.checkLiving();
            for (const room of isComplete ? ward.rooms : [ward.pick(ward.rooms)])
                await inspector.checkExport(room, ward.pick(FORMATS));
        }

        await inspector.checkStorage();
        ward.words.bury();
    }
}
