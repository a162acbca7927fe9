// After `vite build`: checks the page, and adds compressed copies of the files in dist/ where they are smaller.
// The program embeds a copy instead of its original.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import { root } from "./checks/sources.mjs";

const dist = join(root, "dist");
const PACKED = /\.(html|js|css|json|svg|webmanifest|wasm|txt)$/;
// The highest quality takes half a minute for the WebAssembly, and saves only a few per cent.
const quality = (size) => (size > 1_000_000 ? 9 : 11);

const page = readFileSync(join(dist, "index.html"), "utf8");
if (/<script(?![^>]*\bsrc=)[^>]*>|<style|\son\w+=|\sstyle=/i.test(page)) {
    console.error("dist/index.html has something inline, which the page's policy forbids");
    process.exit(1);
}
for (const entry of readdirSync(dist, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath ?? entry.path, entry.name);
    if (!entry.isFile() || !PACKED.test(path) || path.includes("/.vite/")) continue;
    const bytes = readFileSync(path);
    const packed = brotliCompressSync(bytes, {
        params: {
            [constants.BROTLI_PARAM_QUALITY]: quality(bytes.length),
            [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length,
        },
    });
    if (packed.length < bytes.length * 0.95) writeFileSync(`${path}.br`, packed);
    else rmSync(`${path}.br`, { force: true });
}
