// What all parts of the drill use: random choices from a seed, waiting, and the lines of the result.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** How long anything may take that a fault can delay. */
export const PATIENCE_MS = 180_000;

export const sha256 = (data) => createHash("sha256").update(data).digest("hex");

export const readLines = (path) => readFileSync(path, "utf8").split("\n").filter(Boolean);

export const seconds = (ms) => `${(ms / 1000).toFixed(1)} s`;

/** Each name has choices of its own, so that they do not depend on the timing of others. */
export class Dice {
    #count = 0;

    constructor(seed, name) {
        this.prefix = `${seed} ${name}`;
    }

    bytes(outputLength) {
        return createHash("shake256", { outputLength })
            .update(`${this.prefix} ${this.#count++}`)
            .digest();
    }

    between(least, most) {
        return least + (this.bytes(4).readUInt32BE() / 2 ** 32) * (most - least);
    }

    chance(probability) {
        return this.between(0, 1) < probability;
    }

    pick(list) {
        return list[Math.floor(this.between(0, list.length))];
    }
}

/** Repeats `attempt` until it returns a true value. After the timeout, it reports the last error. */
export async function until(what, attempt, pauseMs = 250) {
    const end = Date.now() + PATIENCE_MS;
    for (let error; ; await sleep(pauseMs)) {
        try {
            const result = await attempt();
            if (result) return result;
        } catch (thrown) {
            error = thrown;
        }
        if (Date.now() > end) throw new Error(`waited ${seconds(PATIENCE_MS)} in vain for ${what}: ${error ?? ""}`);
    }
}

/** Prints a check, which has passed if it has no problems. */
export function report(text, problems) {
    console.log(`${problems.length === 0 ? "ok" : "not ok"} - ${text}`);
    for (const problem of problems.slice(0, 5)) console.log(`#   ${problem}`);
    if (problems.length > 5) console.log(`#   and ${problems.length - 5} more`);
    if (problems.length > 0) process.exitCode = 1;
}
