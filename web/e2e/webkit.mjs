// Drives WebKitGTK, the engine of Safari, with WebDriver. It needs Debian's webkit2gtk-driver and a display.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { freePort, until } from "./harness.mjs";

export const ENTER = "\ue007";

export class WebKit {
    async start(home) {
        const port = await freePort();
        const env = { ...process.env, HOME: home, WEBKIT_DISABLE_COMPOSITING_MODE: "1" };
        this.driver = spawn("WebKitWebDriver", [`--port=${port}`], { env, stdio: "ignore" });
        this.url = `http://127.0.0.1:${port}`;
        await until("the driver listens", () => fetch(`${this.url}/status`).catch(() => false));
        this.url += `/session/${(await this.post("/session", { capabilities: {} })).sessionId}`;
        await this.post("/timeouts", { implicit: 120_000 });
    }

    async post(path, body = {}) {
        const response = await fetch(this.url + path, { method: "POST", body: JSON.stringify(body) });
        const { value } = await response.json();
        assert.ok(response.ok, `${path} ${JSON.stringify(body)}: ${JSON.stringify(value)}`);
        return value;
    }

    evaluate(script) {
        return this.post("/execute/sync", { script: `return (${script})()`, args: [] });
    }

    /** Waits for an element, and returns its path. */
    async find(xpath) {
        return `/element/${Object.values(await this.post("/element", { using: "xpath", value: xpath }))[0]}`;
    }

    async type(xpath, text) {
        await this.post(`${await this.find(xpath)}/value`, { text });
    }

    async stop() {
        await fetch(this.url, { method: "DELETE" }).catch(() => undefined);
        this.driver?.kill();
    }
}
