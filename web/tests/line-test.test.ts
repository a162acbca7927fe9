import { expect, it } from "vitest";
import { lineVerdict } from "../src/model/lineTest.ts";

const GOOD = { delayMs: 30, lossPercent: 0 };

it.each([
    [GOOD, null, "good"],
    [null, GOOD, "restricted"],
    [{ ...GOOD, lossPercent: 20 }, GOOD, "weak"],
    [null, { ...GOOD, delayMs: 900 }, "weak"],
    [null, null, "blocked"],
])("a line with UDP %j and TLS %j is %s", (udp, tls, verdict) => {
    const results = [
        { url: "turns:example.org:443?transport=tcp", quality: tls },
        { url: "turn:203.0.113.7:3478?transport=udp", quality: udp },
    ];
    expect(lineVerdict(results)).toBe(verdict);
});
