import { expect, test } from "vitest";
import { failoverDoubts, stateOf, worstState } from "./readiness.ts";

const gap = { check: "cluster", grade: "warning", nature: "gap", accepted: false } as const;

test("an accepted gap is never ready, and hides no open one", () => {
    const [accepted, good] = [{ ...gap, accepted: true }, { ...gap, grade: "good" } as const];
    expect(worstState([good, accepted].map(stateOf))).toBe("accepted");
    expect(worstState([gap, accepted].map(stateOf))).toBe("gap");
    expect(failoverDoubts([good, accepted, { ...gap, check: "backup" }])).toEqual([accepted]);
});
