/** Builds `sw.js` last, because it contains the list of all files. It changes whenever one of them changes. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { build, type Plugin } from "vite";
import { ATTACHMENTS } from "./manual/sources.ts";

/** Files that the service worker does not store: source maps, compressed copies, the manifest, and itself. */
const LEFT_OUT = /(\.map|\.br|\.gz|^\.vite\/.*|^sw\.js)$/;
/** Blur and noise suppression are only downloaded by those who use them. */
const ON_DEMAND = /^assets\/(blur\.worker|litert|selfie_segmentation|gtcrn|workletProcessor)/;
/** The loader of the package needs `import.meta`, which a classic service worker does not have. */
const CRYPTO_BINDINGS = "node_modules/@matrix-org/matrix-sdk-crypto-wasm/pkg/matrix_sdk_crypto_wasm_bg.js";

function filesBelow(folder: string): string[] {
    const found = readdirSync(folder, { recursive: true, withFileTypes: true });
    const files = found
        .filter((entry) => entry.isFile())
        .map((entry) => relative(folder, join(entry.parentPath, entry.name)));
    return files.filter((file) => !LEFT_OUT.test(file) && !ON_DEMAND.test(file)).sort();
}

export function serviceWorker(): Plugin {
    let root = "";
    let outDir = "";
    return {
        name: "alphorn-service-worker",
        apply: "build",
        configResolved(config) {
            root = config.root;
            outDir = resolve(config.root, config.build.outDir);
        },
        closeBundle: {
            order: "post",
            sequential: true,
            async handler() {
                const files = filesBelow(outDir);
                const hash = createHash("sha256");
                for (const file of files)
                    hash.update(file)
                        .update("\0")
                        .update(readFileSync(join(outDir, file)));

                const paths = files.map((file) => (file === "index.html" ? "/" : `/${file}`));
                const shell = {
                    version: hash.digest("hex").slice(0, 16),
                    files: paths.filter((path) => !path.startsWith(ATTACHMENTS)),
                    manualFiles: paths.filter((path) => path.startsWith(ATTACHMENTS)),
                };
                await build({
                    root,
                    configFile: false,
                    publicDir: false,
                    logLevel: "warn",
                    resolve: { alias: { "crypto-bindings": join(root, CRYPTO_BINDINGS) } },
                    define: { __SHELL__: JSON.stringify(shell) },
                    build: {
                        outDir,
                        emptyOutDir: false,
                        target: "es2022",
                        rollupOptions: {
                            input: join(root, "src/worker/sw.ts"),
                            output: { entryFileNames: "sw.js", format: "iife" },
                        },
                    },
                });
            },
        },
    };
}
