import { expect, test } from "vitest";
import { listedTitle } from "../src/client/alerts/plans.ts";
import { fromAlarmDraft, toAlarmDraft } from "../src/client/alerts/alarmNumbers.ts";
import type { Plan, Schemas } from "../src/client/alerts/api.ts";
import {
    confirmed,
    finishedPlan,
    lostLanguages,
    problemOf,
    trackWording,
    type Draft,
} from "../src/client/alerts/translations.ts";

const FRENCH: Schemas["Translation"] = {
    language: "fr",
    title: "Incendie {place}",
    text: "Quittez {place}",
    answers: ["Oui", "Non"],
};
const PLAN: Plan = {
    severity: "critical",
    language: "en",
    title: "Fire {place}",
    text: "Leave {place}",
    answers: ["Yes", "No"],
    steps: [],
    needed: null,
    duty_officer: null,
    lifetime_seconds: 60,
    silent: true,
    incident: "fire",
    pronunciations: [{ written: "ICU", spoken: "intensive care" }],
    translations: [FRENCH],
};

const edit = (draft: Draft, change: Partial<Draft>): Draft => trackWording(draft, { ...draft, ...change });
const lost = (draft: Draft): string[] => lostLanguages(draft, finishedPlan(draft));

test("an edit that leaves the wording alone keeps all other fields", () => {
    expect(finishedPlan(edit(PLAN, { severity: "urgent" }))).toEqual({ ...PLAN, severity: "urgent" });
});

test("a silent plan makes no calls, and has them again when it is no longer silent", () => {
    const step = { audience: [], deputies: false, email: false, sms: true, voice: true, wait_seconds: 60 };
    const silent = edit(PLAN, { steps: [step] });

    expect(finishedPlan(silent).steps).toEqual([{ ...step, voice: false }]);
    expect(finishedPlan(edit(silent, { silent: false })).steps).toEqual([step]);
});

test("blanks are filled in every language, and a translation that gets too long is left out", () => {
    const filled = (place: string) => finishedPlan(PLAN, new Map([["place", place]])).translations;
    expect(filled("4B")).toEqual([{ ...FRENCH, title: "Incendie 4B", text: "Quittez 4B" }]);
    expect(filled("x".repeat(114))).toEqual([]);
});

test.each<Partial<Draft>>([
    { title: "Gas {place}" },
    { text: "Stay" },
    { answers: ["No", "Yes"] },
    { answers: ["Yes"] },
    { language: "de" },
])("after the change %o, a translation needs a confirmation", (change) => {
    const changed = edit(edit(PLAN, change), { severity: "urgent" });
    expect(lost(changed)).toEqual(["fr"]);

    const checked = edit(changed, { translations: [confirmed(changed, FRENCH)] });
    expect(finishedPlan(checked).translations?.[0]?.answers).toHaveLength(changed.answers.length);
    expect(lost(edit(checked, { text: "Wait" }))).toEqual(["fr"]);
});

test("undoing a change makes the translation valid again", () => {
    expect(lost(edit(edit(PLAN, { text: "Stay" }), { text: PLAN.text }))).toEqual([]);
});

test("a translation needs every part and the same blanks", () => {
    expect(problemOf(PLAN, { ...FRENCH, text: " " })).toBe("incomplete");
    expect(problemOf(PLAN, { ...FRENCH, answers: ["Oui"] })).toBe("incomplete");
    expect(problemOf(PLAN, { ...FRENCH, title: "Incendie {lieu}" })).toBe("blanks");
    expect(problemOf(PLAN, { ...FRENCH, language: "en" })).toBe("same_language");
});

test("the PIN of an alarm number stays unless it is replaced or switched off", () => {
    const stored = { number: "2222", template: "fire", callers: ["4000-4999", "+4144"], has_pin: true, pin: null };
    const draft = toAlarmDraft(stored);

    expect(fromAlarmDraft(draft)).toMatchObject(stored);
    expect(fromAlarmDraft({ ...draft, pin: "1234" }).pin).toBe("1234");
    expect(fromAlarmDraft({ ...draft, pin: "1234", asksPin: false }).pin).toBe("");
});

test.each([
    ["Evacuate {place}", "Evacuate …"],
    ["{building}: fire on {floor}", "…: fire on …"],
    ["{what}", "what…"],
    ["All clear", "All clear"],
])("the template %s is listed as %s", (title, listed) => expect(listedTitle({ title })).toBe(listed));
