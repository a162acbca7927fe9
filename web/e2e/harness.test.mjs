// Tests of the harness that need neither browser nor server: `npm run test:harness`.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { findGaps, select } from "./selection.mjs";
import { until } from "./until.mjs";

test("a wait outlasts errors, and returns the first truthy result", async () => {
    const attempts = [() => Promise.reject(new Error("not yet")), () => 0, () => "there"];

    assert.equal(await until("something", () => attempts.shift()()), "there");
});

test("a failed wait names its last error with the cause", async () => {
    const refuse = () => Promise.reject(new Error("fetch failed", { cause: new Error("ECONNREFUSED") }));

    await assert.rejects(until("the server", refuse, 0), /the server\nlast error: .*fetch failed: .*ECONNREFUSED$/);
});

test("a failed wait names its last result", async () => {
    await assert.rejects(
        until("a row", () => 0, 0),
        /a row\nlast result: 0$/,
    );
});

test("a file needs either a test in `--full` or a reason", () => {
    const tests = [
        { file: "covered.mjs", isInFull: false },
        { file: "covered.mjs", isInFull: true },
        { file: "excused.mjs", isInFull: false },
        { file: "forgotten.mjs", isInFull: false },
        { file: "blank.mjs", isInFull: false },
        { file: "both.mjs", isInFull: true },
    ];
    const reasons = { "excused.mjs": "slow", "blank.mjs": "", "both.mjs": "slow", "deleted.mjs": "slow" };

    const named = findGaps(tests, reasons).map((gap) => gap.split(" ")[0]);

    assert.deepEqual(named, ["forgotten.mjs", "blank.mjs", "both.mjs", "deleted.mjs"]);
});

test("each file of browser tests has a test in `--full`, or a reason", async () => {
    assert.deepEqual(findGaps(await select([".mjs"])), []);
});

test("no browser test waits for a fixed time instead of a sign", () => {
    const folder = new URL("./tests/", import.meta.url);

    const pausing = readdirSync(folder).filter((file) =>
        readFileSync(new URL(file, folder)).includes("waitForTimeout"),
    );

    assert.deepEqual(pausing, [], "see signs.mjs");
});
