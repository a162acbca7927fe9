// Element Call is licensed under the AGPL: the tests use it, but it never becomes part of the program.
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Downloads it if it is missing, and names its folder for the programs that this one starts. */
export function downloadElementCall() {
    const folder = fileURLToPath(new URL("../../tests/clients/element-call/", import.meta.url));
    const files = join(folder, "node_modules/@element-hq/element-call-embedded/dist");

    if (!existsSync(files)) execFileSync("npm", ["ci", "--no-audit", "--no-fund"], { cwd: folder, stdio: "inherit" });
    process.env.ALPHORN_ELEMENT_CALL = files;
}
