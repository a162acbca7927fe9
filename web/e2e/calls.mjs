// `npm run e2e:calls [-- WORDS]`: downloads Element Call, and runs calls with it in Chromium.
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { downloadElementCall } from "./downloadElementCall.mjs";

downloadElementCall();

const words = process.argv.slice(2);
const run = fileURLToPath(new URL("run.mjs", import.meta.url));
const { status } = spawnSync(process.execPath, [run, ...(words.length > 0 ? words : ["call"])], { stdio: "inherit" });
process.exit(status ?? 1);
