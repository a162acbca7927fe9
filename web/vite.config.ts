import react from "@vitejs/plugin-react";
import { fileURLToPath } from "node:url";
import { defineConfig, mergeConfig, type UserConfig } from "vite";
import { firstLoadChunks } from "./build/firstLoadChunks.ts";
import { leftOut } from "./build/leftOut.ts";
import { liteRtLoader } from "./build/liteRtLoader.ts";
import { manual } from "./build/manual.ts";
import { pageKeys } from "./build/pageKeys.ts";
import { quietSdk } from "./build/quietSdk.ts";
import { serviceWorker } from "./build/serviceWorker.ts";
import { unusedMethods } from "./build/unusedMethods.ts";

/** The server for `npm run dev` and `npm run preview`. */
const server = process.env.ALPHORN_URL ?? "http://127.0.0.1:8008";
const proxy = Object.fromEntries(
    ["/_matrix", "/_alphorn", "/.well-known", "/ready", "/health"].map((path) => [
        path,
        { target: server, changeOrigin: true, ws: true },
    ]),
);

/** The same policy as in `crates/client/web`. */
const policy = [
    "default-src 'none'",
    "script-src 'self' 'wasm-unsafe-eval'",
    "style-src 'self'",
    "font-src 'self'",
    "img-src 'self' blob:",
    "media-src 'self' blob:",
    "connect-src 'self'",
    "worker-src 'self'",
    "manifest-src 'self'",
    "frame-ancestors 'none'",
    "base-uri 'none'",
    "form-action 'none'",
].join("; ");

// Modules of the SDK have no side effects, so unused ones can be removed.
const treeshake = { moduleSideEffects: [{ test: /node_modules\/matrix-js-sdk\//, sideEffects: false }] };

/** Only catches a hang, because a busy machine makes any test slow. Tests set no limits of their own. */
const TEST_LIMIT_MS = 300_000;

const common = (): UserConfig & { test: unknown } => ({
    plugins: [leftOut(), quietSdk(), unusedMethods(), liteRtLoader(), manual(), react()],
    server: { proxy },
    preview: { proxy, headers: { "Content-Security-Policy": policy, "X-Content-Type-Options": "nosniff" } },
    worker: { format: "es", plugins: () => [liteRtLoader()], rolldownOptions: { treeshake } },
    build: {
        target: "es2022",
        outDir: "dist",
        assetsDir: "assets",
        // The policy does not allow inline scripts and styles.
        assetsInlineLimit: 0,
        manifest: true,
        sourcemap: false,
        cssCodeSplit: true,
        chunkSizeWarningLimit: 2000,
        // The page has loaded almost everything that the checker imports, and the list would add to the first load.
        modulePreload: {
            polyfill: false,
            resolveDependencies: (file, imports) => (file.includes("/checker-") ? [] : imports),
        },
        rolldownOptions: {
            // The client, the page of the first start, and the manual.
            input: ["index.html", "setup.html", "manual.html"],
            treeshake,
        },
    },
    test: {
        include: ["tests/**/*.test.{ts,tsx}", "src/**/*.test.ts"],
        environment: "node",
        testTimeout: TEST_LIMIT_MS,
        hookTimeout: TEST_LIMIT_MS,
        // Shorter, so that a failure names what was awaited.
        expect: { poll: { timeout: TEST_LIMIT_MS / 2, interval: 5 } },
    },
});

/** The server's sign-in pages need it at a fixed address. */
const passwordStrength: import("vite").Plugin = {
    name: "password-strength",
    buildStart() {
        this.emitFile({ type: "chunk", id: "src/model/passwordStrength.worker.ts", fileName: "password-strength.js" });
    },
};

export default defineConfig(async ({ command }) => {
    if (command !== "build") return common();
    const root = fileURLToPath(new URL(".", import.meta.url));
    const codeSplitting = await firstLoadChunks(root, common());
    return mergeConfig(common(), {
        plugins: [serviceWorker(), passwordStrength, pageKeys(root, treeshake)],
        build: { rolldownOptions: { output: { codeSplitting } } },
    });
});
