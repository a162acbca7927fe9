/** What the findings of the server's checks add up to. */

/** From good to bad. A note is worth knowing, but is no gap. */
const STATES = ["ready", "note", "accepted", "gap"] as const;
export type ReadinessState = (typeof STATES)[number];

interface Graded {
    check: string;
    grade: "good" | "warning" | "problem";
    nature: "note" | "gap" | "fault";
    accepted: boolean;
}

export function stateOf({ grade, nature, accepted }: Graded): ReadinessState {
    if (grade === "good") return "ready";
    if (accepted) return "accepted";
    return nature === "note" ? "note" : "gap";
}

export const worstState = (states: readonly ReadinessState[]): ReadinessState =>
    STATES.findLast((state) => states.includes(state)) ?? "ready";

/** The findings that speak against "any machine can fail". Accepting one does not make that true. */
export const failoverDoubts = <T extends Graded>(findings: readonly T[]): T[] =>
    findings.filter(
        ({ check, grade }) =>
            grade !== "good" && ["machines", "cluster", "failover", "replica", "node"].includes(check),
    );
