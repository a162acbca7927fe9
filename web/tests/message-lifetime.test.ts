import { expect, test } from "vitest";
import {
    effectiveLifetime,
    lifetimeOf,
    formatLifetime,
    CLASS_LIFETIMES_MS,
    formatClassLifetime,
    NO_LIFETIMES,
    parseServerLifetimes,
} from "../src/model/messageLifetime.ts";

test("invalid lifetimes are ignored", () => {
    expect(lifetimeOf({ max_lifetime: 86_400_000 })).toBe(86_400_000);
    expect(lifetimeOf({ max_lifetime: 5 })).toBe(1_000);
    for (const bad of [
        null,
        undefined,
        {},
        { max_lifetime: "1" },
        { max_lifetime: -1 },
        { max_lifetime: 0 },
        { max_lifetime: 1.5 },
        { max_lifetime: 1e300 },
        { min_lifetime: 5 },
    ])
        expect(lifetimeOf(bad)).toBeNull();
});

test("lifetimes are shown in the largest whole unit", () => {
    expect(formatLifetime(7 * 86_400_000, "en")).toBe("1 week");
    expect(formatLifetime(5_000, "en")).toBe("5 seconds");
    expect(formatLifetime(3 * 86_400_000, "de")).toBe("3 Tage");
    expect(formatLifetime(90 * 60_000, "en")).toBe("90 minutes");
    expect(formatLifetime(86_400_000 + 1, "fr")).toMatch(/1\sjour/);
});

test("the server's lifetime applies to rooms without a setting, and limits the others", () => {
    const server = parseServerLifetimes({
        policies: { "*": { max_lifetime: 30_000 }, "!a": { max_lifetime: 1 } },
        limits: { max_lifetime: { min: 10_000, max: 60_000 } },
    });
    expect(server).toEqual({ default: 30_000, min: 10_000, max: 60_000, byClass: { "!a": 1_000 } });
    expect([null, 5_000, 20_000, 90_000].map((own) => effectiveLifetime(own, server))).toEqual([
        30_000, 10_000, 20_000, 60_000,
    ]);
    expect([null, 5_000].map((own) => effectiveLifetime(own, NO_LIFETIMES))).toEqual([null, 5_000]);
    for (const bad of [
        null,
        undefined,
        "x",
        {},
        { policies: null, limits: null },
        { policies: { "*": 3 }, limits: { max_lifetime: { min: "1" } } },
    ])
        expect(parseServerLifetimes(bad)).toEqual(NO_LIFETIMES);
});

test("the years of a class include their leap days, and rooms with a class have a policy of their own", () => {
    const tenYears = (Date.UTC(2034, 0, 1) - Date.UTC(2024, 0, 1)) / 86_400_000;
    expect(CLASS_LIFETIMES_MS).toContain(tenYears * 86_400_000);
    const texts = [tenYears, 3_660, 90].map((days) => formatClassLifetime(days * 86_400_000, "en"));
    expect(texts).toEqual(["10 years", "122 months", "3 months"]);
    const policies = { "*": { max_lifetime: 5_000 }, "!ward:here": { min_lifetime: 9_000, max_lifetime: 9_000 } };
    expect(parseServerLifetimes({ policies }).byClass).toEqual({ "!ward:here": 9_000 });
});
