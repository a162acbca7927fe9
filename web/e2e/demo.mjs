// Runs `alphorn demo` and signs its visitor in, for tests and for pictures. The client is the one in the program, or E2E_BUILD.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { program, serverLogs } from "./harness.mjs";

/** Keeps the demo's address, and fails where its server does. */
async function replaceClient(context, folder) {
    // Chromium does not know that a replaced page comes from loopback, where the demo's other nodes are.
    await context.grantPermissions(["local-network-access"]);

    await context.route(/^http:\/\/[^/]+\/(?!_|\.well-known|ready|health)/, async (route) => {
        const request = route.request();
        const { pathname } = new URL(request.url());
        const path = join(folder, request.isNavigationRequest() || pathname === "/" ? "index.html" : pathname);
        const response = await route.fetch().catch(() => null);

        if (!response) await route.abort();
        else await route.fulfill(existsSync(path) ? { path } : { response });
    });
}

export class Demo {
    /** The address of the client. */
    url = "";
    folder = "";
    visitor = { name: "", password: "" };
    /** What the demo has written to standard error. */
    log = "";

    /**
     * @param {{ nats?: string, env?: Record<string, string> }} options With the path of a NATS server, it has three nodes.
     * @returns {Promise<Demo>}
     */
    static async start({ nats, env } = {}) {
        const demo = new Demo();
        demo.child = spawn(program(), ["demo", "--json", ...(nats ? [] : ["--single"])], {
            stdio: ["ignore", "pipe", "pipe"],
            env: { ...process.env, ALPHORN_NATS_SERVER: nats, ...env },
        });
        demo.closed = once(demo.child, "close");
        demo.child.stderr.on("data", (data) => {
            demo.log += data;
            serverLogs.set("demo", demo.log);
        });

        for await (const line of createInterface({ input: demo.child.stdout })) {
            const { url, folder, user, password } = JSON.parse(line);
            return Object.assign(demo, { url, folder, visitor: { name: user, password } });
        }
        await demo.closed;
        throw new Error(`the demo did not start: ${demo.log}`);
    }

    /**
     * Signs in on a new device, which then shows the tour.
     * @param {import("./harness.mjs").Browser} browser
     * @param {object} [options] Those of `Browser.visit`.
     * @returns {Promise<import("playwright-core").Page>}
     */
    async signIn(browser, options) {
        const prepare = async (context) => {
            if (process.env.E2E_BUILD) await replaceClient(context, process.env.E2E_BUILD);
            await options?.prepare?.(context);
        };
        const page = await browser.visit(this, { ...options, prepare });
        await page.fill('input[name="user"]', this.visitor.name);
        await page.fill('input[name="password"]', this.visitor.password);
        await page.click('button[type="submit"]');
        await page.waitForSelector(".tour");
        return page;
    }

    /**
     * @param {NodeJS.Signals} signal
     * @returns {Promise<number | null>} The exit code.
     */
    async stop(signal = "SIGINT") {
        this.child.kill(signal);
        const [code] = await this.closed;
        return code;
    }
}
