// The demo, with its visitor signed in on one page. All scenes share that page, because loading the client is slow.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Demo } from "../demo.mjs";
import { Browser, program, run } from "../harness.mjs";
import { capture } from "./capture.mjs";

/**
 * A scene prepares the screen. It can return an element to crop to, or another page than the visitor's.
 * @typedef {import("playwright-core").Page | import("playwright-core").Locator} Subject
 * @typedef {(studio: Studio) => Promise<Subject | void>} Scene
 * @typedef {{ id: string, file: URL, language: string, scene: Scene, size: Size }} Picture
 * @typedef {{ width: number, height: number, shrinkTo?: Size }} Size
 */

export const MATRIX = "/_matrix/client/v3";
export const ALERTS = "/_alphorn/v1/alerts";
const ZONE = "Europe/Zurich";

const APPEARANCE = { colorScheme: "light", reducedMotion: "reduce", timezoneId: ZONE };
const LANGUAGE_NAMES = { en: "English", de: "Deutsch", fr: "Français", it: "Italiano" };

/** @type {(name: string) => string} */
export const userId = (name) => `@${name}:hochmatt.example`;

export class Studio {
    language = "en";
    preparations = new Map();
    cleanups = [];

    async open() {
        this.browser = await Browser.start({ shell: true });
        this.demo = await Demo.start();

        const noteToken = (request) => {
            this.authorization = request.headers().authorization ?? this.authorization;
        };
        const prepare = (context) => context.on("request", noteToken);
        this.page = await this.demo.signIn(this.browser, { ...APPEARANCE, prepare });

        // Its bar would be on every picture.
        await this.api("PUT", `${MATRIX}/user/${userId("marie")}/account_data/io.alphorn.tour`, {});
        await this.page.waitForSelector(".tour", { state: "detached" });
    }

    async close() {
        await Promise.all([this.browser?.stop(), this.demo?.stop()]);
    }

    /**
     * @param {Picture} picture
     * @returns {Promise<number>} The size of the file in bytes.
     */
    async take({ file, language, scene, size }) {
        // A failed scene can leave a dialog open.
        if (this.needsReload) await this.page.goto(this.demo.url);
        this.needsReload = true;

        let image;
        try {
            await this.page.setViewportSize(size);
            await this.chooseLanguage(language);
            image = await capture((await scene(this)) ?? this.page, this.demo, size.shrinkTo);
            writeFileSync(file, image);
        } finally {
            while (this.cleanups.length > 0) await this.cleanups.pop()();
        }

        this.needsReload = false;
        return image.length;
    }

    /** @param {string} language */
    async chooseLanguage(language) {
        if (language === this.language) return;

        await this.go("/settings/appearance", ".segm");
        await this.page.getByRole("radio", { name: LANGUAGE_NAMES[language] }).click();
        await this.page.waitForSelector(`html[lang^="${language}"]`);
        this.language = language;
    }

    /**
     * Runs a preparation that several pictures share, unless it has run already.
     * @param {(studio: Studio) => Promise<unknown>} prepare
     */
    async once(prepare) {
        if (!this.preparations.has(prepare)) this.preparations.set(prepare, await prepare(this));
        return this.preparations.get(prepare);
    }

    /** @param {() => Promise<unknown>} cleanup Runs after the current picture, even if that fails. */
    afterwards(cleanup) {
        this.cleanups.push(cleanup);
    }

    /**
     * Navigates without reloading, and waits for a selector.
     * @type {(path: string, selector: string) => Promise<void>}
     */
    async go(path, selector) {
        await this.page.evaluate((to) => {
            history.pushState(null, "", to);
            dispatchEvent(new PopStateEvent("popstate"));
        }, path);
        await this.page.locator(selector).filter({ visible: true }).first().waitFor();
    }

    /** @param {string} name */
    press(name) {
        return this.page.getByRole("button", { name, exact: true }).last().click();
    }

    /** @param {string} button The dialog that it opens is closed after the picture. */
    async openDialog(button) {
        await this.press(button);
        const dialog = this.page.getByRole("dialog");
        await dialog.waitFor();

        this.afterwards(async () => {
            await dialog.press("Escape");
            await dialog.waitFor({ state: "detached" });
        });
        return dialog;
    }

    /** @param {string} url Is opened on another device, for the current picture only. */
    async visit(url, options = {}) {
        const page = await this.browser.visit({ url }, { ...APPEARANCE, ...this.page.viewportSize(), ...options });
        this.afterwards(() => page.context().close());
        return page;
    }

    /**
     * Calls the server as the visitor.
     * @type {(method: string, path: string, body?: object) => Promise<any>}
     */
    async api(method, path, body) {
        const headers = { authorization: this.authorization };
        const response = await fetch(this.demo.url + path, { method, headers, body: JSON.stringify(body) });
        if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
        return response.json();
    }

    /** @param {string[]} words A command for the demo's server. */
    async command(...words) {
        const config = join(this.demo.folder, "node-1.conf");
        return JSON.parse(await run(program(), ["--json", "--config", config, ...words]));
    }
}
