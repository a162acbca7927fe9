// `node e2e/measureSignIn.mjs [--rooms 30,300] [--mbit 1] [--typing 5] [--runs 3] [--trace] [BUILD…]`: measures the first
// sign-in in a browser with an empty cache. BUILD is a folder like `dist`; several are measured in turns.
import { loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { Browser, Server } from "./harness.mjs";
import { startLine } from "./line.mjs";
import { seed } from "./seed.mjs";

const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
        rooms: { type: "string", default: "30,300" },
        mbit: { type: "string", default: "Infinity" },
        typing: { type: "string", default: "5" },
        runs: { type: "string", default: "3" },
        trace: { type: "boolean" },
    },
});
const builds = positionals.length > 0 ? positionals : [fileURLToPath(new URL("../dist", import.meta.url))];
const [speeds, sizes] = [positive("mbit"), positive("rooms")];
const [[typingS], [runs]] = [positive("typing"), positive("runs")];

function positive(option) {
    const numbers = values[option].split(",").map(Number);
    if (!numbers.every((one) => one > 0)) throw new Error(`--${option} needs numbers above 0, not ${values[option]}`);
    return numbers;
}

/** Runs in the page, because Playwright looks less often the longer it waits. */
function appearance(selector) {
    return new Promise((resolve) => {
        const look = () => (document.querySelector(selector) ? resolve(Date.now()) : setTimeout(look, 10));
        look();
    });
}

async function measure(server, name, build, mbit) {
    const line = await startLine(server.api, build, mbit);
    const browser = await Browser.start({ shell: true });
    try {
        const opened = Date.now();
        const page = await browser.visit(line);
        const form = await page.evaluate(appearance, 'input[name="password"]');
        await page.fill('input[name="user"]', name);
        await page.fill('input[name="password"]', `${name}-in-the-alps`);
        await sleep(Math.max(0, form + typingS * 1000 - Date.now()));
        const [worked, bytesBefore] = [await browser.worked(), line.bytes];
        const pressed = await page.evaluate(() => {
            document.querySelector('button[type="submit"]').click();
            return Date.now();
        });
        const listed = await page.evaluate(appearance, ".rrow");
        const [workMs, bytes] = [worked(), line.bytes];
        await page.evaluate(() => document.querySelector(".rrow").click());
        const read = await page.evaluate(appearance, ".main:not([aria-busy]) .msg");
        if (values.trace)
            for (const { at, end, size, path } of line.requests)
                console.log(`${at - pressed}\t${end ? end - pressed : "…"}\t${size}\t${path.slice(0, 90)}`);
        if (browser.faults.length > 0) throw new Error(browser.faults.join("\n"));
        const asked = line.requests.filter(({ at }) => at <= listed);
        return {
            "form ms": form - opened,
            "list ms": listed - pressed,
            "room ms": read - pressed,
            "work ms": workMs,
            requests: asked.length,
            "after click": asked.filter(({ at }) => at >= pressed).length,
            kB: Math.round(bytes / 1000),
            "kB after click": Math.round((bytes - bytesBefore) / 1000),
        };
    } finally {
        await browser.stop();
        line.stop();
    }
}

const median = (numbers) => numbers.toSorted((one, other) => one - other)[Math.floor(numbers.length / 2)];
const server = await Server.start();
try {
    const table = {};
    for (const rooms of sizes) {
        await seed(server.api, { rooms, name: `in${rooms}` });
        for (const mbit of speeds) {
            const results = builds.map(() => []);
            for (let run = 0; run < runs; run++)
                for (const [index, build] of builds.entries())
                    results[index].push(await measure(server, `in${rooms}`, build, mbit));
            for (const [index, all] of results.entries()) {
                const medians = Object.keys(all[0]).map((key) => [key, median(all.map((one) => one[key]))]);
                table[`${rooms} rooms, ${mbit} Mbit/s, ${builds[index]}`] = Object.fromEntries(medians);
            }
        }
    }
    console.table(table);
    console.log(`medians of ${runs}, ${typingS} s of typing, load ${loadavg()[0].toFixed(1)}`);
} finally {
    await server.stop();
}
