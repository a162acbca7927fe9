/** Removes the methods of the SDK's two largest classes that neither the SDK nor this client names. A bundler keeps all methods. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "vite";
import { INSTEAD } from "./leftOut.ts";

const SOURCES = ["../node_modules/matrix-js-sdk/lib", "../src"].map((path) => join(import.meta.dirname, path));
const CLASSES = /node_modules\/matrix-js-sdk\/lib\/(client|models\/room)\.js$/;
const BLOCK_COMMENT = /^\s*\/\*\*[\s\S]*?\*\//gm;
/** The SDK is published with an indentation of two spaces. */
const METHOD = /^ {2}(?:async )?(\w+)\(.*\) \{$[\s\S]*?^ {2}\}$/gm;
/** Statements of the file's functions have the indentation of methods. */
const NO_METHODS = /^(constructor|if|for|while|switch)$/;

/** How often each word occurs in the code of these folders, without the files that the build leaves out. */
function countWords(folders: readonly string[]): Map<string, number> {
    const counts = new Map<string, number>();

    for (const folder of folders) {
        const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
        for (const name of names.filter((one) => /(?<!\.d)\.(js|tsx?)$/.test(one) && !(one in INSTEAD))) {
            const code = readFileSync(join(folder, name), "utf8").replace(BLOCK_COMMENT, "");
            for (const [word] of code.matchAll(/\w+/g)) counts.set(word, (counts.get(word) ?? 0) + 1);
        }
    }

    return counts;
}

export function unusedMethods(): Plugin {
    let counts: Map<string, number> | undefined;

    const remove = (method: string, name: string): string => {
        counts ??= countWords(SOURCES);

        return counts.get(name) === 1 && !NO_METHODS.test(name) ? "" : method;
    };

    return {
        name: "alphorn-unused-methods",
        apply: "build",
        transform: { filter: { id: CLASSES }, handler: (code) => ({ code: code.replace(METHOD, remove), map: null }) },
    };
}
