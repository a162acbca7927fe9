import { expect, test } from "vitest";
import { newSignIns, signInKey, type SignIn } from "../src/model/newSignIns.ts";

const device = (id: string, createdAt: number | null, verified: boolean | null = false, signedInAt = createdAt) => ({
    id,
    createdAt,
    signedInAt,
    verified,
    isCurrent: id === "this",
});
const ids = (devices: SignIn[], confirmed: string[] = []): string[] =>
    newSignIns(devices, new Set(confirmed)).map((one) => one.id);

test("devices that were added after this one are announced, the oldest first", () => {
    expect(ids([device("this", 5), device("older", 3), device("newest", 9, null), device("newer", 7)])).toEqual([
        "newer",
        "newest",
    ]);
});

test("a verified device is announced until it is confirmed, because a stolen password verifies it", () => {
    const devices = [device("this", 5), device("verified", 6, true), device("confirmed", 7)];
    expect(ids(devices, ["confirmed"])).toEqual(["verified"]);
});

test("a sign-in with the id of a known device is announced, even if the device is verified or confirmed", () => {
    const again = device("known", 3, true, 8);
    expect(ids([device("this", 5), again], ["known"])).toEqual(["known"]);
    expect(ids([device("this", 5), again], [signInKey(again)])).toEqual([]);
});

test("nothing is announced by servers that do not say when a device was added", () => {
    expect(ids([device("this", null), device("other", 7)])).toEqual([]);
    expect(ids([device("this", 5), device("other", null)])).toEqual([]);
});

test("devices from between two sessions are announced, and unsigned ones of any age", () => {
    const unsigned = { ...device("unsigned", 1), isUnsigned: true };
    const devices = [
        device("this", 9),
        unsigned,
        device("old", 2),
        device("mine", 6),
        device("overnight", 7),
        device("now", 10),
    ];
    const found = newSignIns(devices, new Set(), { since: 5, confirmed: ["mine", "now"] });
    expect(found.map((one) => one.id)).toEqual(["unsigned", "overnight", "now"]);
});
