// The part of `npm run check` that TypeScript and Biome cannot do.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { checkMessages } from "./checks/messages.mjs";
import { root } from "./checks/sources.mjs";
import { checkStructure } from "./checks/structure.mjs";
import { checkTexts } from "./checks/texts.mjs";

const found = [...checkStructure(), ...checkMessages(), ...checkTexts()];
// `npm ci` has to work with any registry: see .npmrc.
if (/"resolved"\s*:\s*"[^"]*:/.test(readFileSync(join(root, "package-lock.json"), "utf8"))) {
    found.push("package-lock.json contains download addresses");
}
for (const finding of found) console.error(finding);
if (found.length > 0) {
    console.error(`check: ${found.length} findings`);
    process.exit(1);
}
console.log("check: no findings");
