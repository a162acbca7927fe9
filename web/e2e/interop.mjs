// `npm run e2e:interop [-- WORDS]`: builds the companion with matrix-rust-sdk, and runs its scenes.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const crate = fileURLToPath(new URL("../../tests/clients/rust-sdk/", import.meta.url));

if (!process.env.ALPHORN_COMPANION) {
    const built = spawnSync("cargo", ["build", "--quiet", "--locked", "--bin", "companion"], {
        cwd: crate,
        stdio: "inherit",
    });
    if (built.status !== 0) process.exit(built.status ?? 1);
    process.env.ALPHORN_COMPANION = join(process.env.CARGO_TARGET_DIR ?? join(crate, "target"), "debug/companion");
}
const words = process.argv.slice(2);
const run = fileURLToPath(new URL("run.mjs", import.meta.url));
const { status } = spawnSync(process.execPath, [run, ...(words.length > 0 ? words : ["others: "])], {
    stdio: "inherit",
});
process.exit(status ?? 1);
