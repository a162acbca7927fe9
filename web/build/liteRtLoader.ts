/** Provides LiteRT's loader of its WebAssembly as a module. It is a classic script, which module workers cannot run. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Plugin } from "vite";

const NAME = "virtual:litert-loader";
const SCRIPT = "@litertjs/core/wasm/litert_wasm_compat_internal.js";

export function liteRtLoader(): Plugin {
    return {
        name: "alphorn-litert-loader",
        resolveId: (id) => (id === NAME ? `\0${NAME}` : null),
        load(id) {
            if (id !== `\0${NAME}`) return null;
            const script = readFileSync(createRequire(import.meta.url).resolve(SCRIPT), "utf8");
            // The declaration hides the parts for Node.js from the bundler.
            return `let require, module, exports;\n${script}\nexport default ModuleFactory;`;
        },
    };
}
