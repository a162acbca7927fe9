import { expect, test } from "vitest";
import { signingTime } from "../src/client/approvals/statements.ts";

const NOW = 1_800_000_000_000;
const MINUTE = 60_000;

test("a server cannot move the signed time by more than five minutes", () => {
    const signed = [-600, -2, 2, 600].map((minutes) => (signingTime(NOW + minutes * MINUTE, NOW) - NOW) / MINUTE);
    expect(signed).toEqual([-5, -2, 2, 5]);
});
