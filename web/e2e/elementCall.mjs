// Users with Element Call, embedded in a page as in Element Web. ALPHORN_ELEMENT_CALL names the folder with its files.
import { createReadStream, existsSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { extname, join, normalize } from "node:path";
import { fileURLToPath } from "node:url";
import { needing, until } from "./harness.mjs";

const files = process.env.ALPHORN_ELEMENT_CALL;

/** Returns the tests if Element Call is available. */
export const withElementCall = (tests) => needing("Element Call (npm run e2e:calls)", files, tests);

const TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".wasm": "application/wasm" };

/** Builds the page once, and serves it together with Element Call. */
let hosted;
function host() {
    hosted ??= (async () => {
        const { build } = await import("vite");
        const target = mkdtempSync(join(tmpdir(), "alphorn-element-call-"));
        process.on("exit", () => rmSync(target, { recursive: true, force: true }));
        await build({
            configFile: false,
            root: fileURLToPath(new URL("./elementCall/", import.meta.url)),
            logLevel: "error",
            build: { outDir: target, emptyOutDir: true, target: "es2022", minify: false, assetsInlineLimit: 0 },
        });
        const server = createServer((request, response) => {
            const path = normalize(new URL(request.url, "http://localhost").pathname);
            const inside = path.startsWith("/element-call/") ? join(files, path.slice(14)) : join(target, path);
            const file = path === "/" ? join(target, "index.html") : inside;
            if (!existsSync(file)) return response.writeHead(404).end();
            response.writeHead(200, { "Content-Type": TYPES[extname(file)] ?? "application/octet-stream" });
            createReadStream(file).pipe(response);
        });
        await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
        server.unref();
        return `http://localhost:${server.address().port}`;
    })();
    return hosted;
}

/** Signs a user in. Returns a function that joins the call of the room with Element Call, and returns its frame. */
export async function prepareElementCall(
    page,
    server,
    person,
    room,
    { intent = "join_existing", mode = "compatibility" } = {},
) {
    const query = new URLSearchParams({
        server: server.api,
        user: person.name,
        password: person.password,
        room,
        intent,
        mode,
    });
    await page.goto(`${await host()}/?${query}`);
    // Before the first click, browsers generate no sound, which is the microphone here.
    await page.mouse.click(5, 5);
    await page.waitForFunction(() => "joinCall" in globalThis);
    return async () => {
        await page.evaluate(() => globalThis.joinCall());
        return until("Element Call", () => page.frames().find((frame) => frame.url().includes("/element-call/")));
    };
}
