/**
 * The translations of a plan that is being edited. Each remembers the original wording that it stands for. While the
 * original differs from that, the translation is outdated: it is not sent until somebody confirms it.
 */
import type { Plan, Schemas } from "./api.ts";
import { blanksOf, fillBlanks, withoutCalls } from "./plans.ts";

export const TITLE_CHARS_MAX = 120;
export const TEXT_CHARS_MAX = 600;
export const ANSWER_CHARS_MAX = 40;

/** Without `basis`, it stands for the present wording. */
export type DraftTranslation = Schemas["Translation"] & { basis?: string };
export type Draft = Omit<Plan, "translations"> & { translations?: DraftTranslation[] };
export type TranslationProblem = "same_language" | "outdated" | "incomplete" | "blanks";

const wordingOf = ({ language, title, text, answers }: Plan): string =>
    JSON.stringify([language, title, text, answers]);

/** Every edit passes through this. */
export function trackWording(before: Draft, after: Draft): Draft {
    const basis = wordingOf(before);
    return { ...after, translations: after.translations?.map((one) => ({ ...one, basis: one.basis ?? basis })) };
}

/** Declares that a translation says the same as the present original. */
export function confirmed(draft: Draft, translation: DraftTranslation): DraftTranslation {
    return { ...translation, answers: answersFor(draft, translation), basis: wordingOf(draft) };
}

/** One translated answer, perhaps empty, for each of the original. */
export const answersFor = (draft: Draft, { answers }: DraftTranslation): string[] =>
    draft.answers.map((_, at) => answers[at] ?? "");

export function problemOf(draft: Draft, translation: DraftTranslation): TranslationProblem | null {
    const { language, title, text, basis } = translation;
    if (language === draft.language) return "same_language";
    if (basis !== undefined && basis !== wordingOf(draft)) return "outdated";

    const required = [title, ...answersFor(draft, translation), ...(draft.text.trim() ? [text] : [])];
    if (required.some((part) => !part.trim())) return "incomplete";

    return blanksOf(translation).sort().join() === blanksOf(draft).sort().join() ? null : "blanks";
}

/** The plan for the server: with filled blanks, and only with the translations that are right and still fit. */
export function finishedPlan(draft: Draft, values: ReadonlyMap<string, string> = new Map()): Plan {
    const translations = draft.translations
        ?.filter((one) => !problemOf(draft, one))
        .map((one) => ({ language: one.language, title: one.title, text: one.text, answers: answersFor(draft, one) }));
    // The draft keeps its calls, so that they return if it was made silent by mistake.
    const steps = draft.silent ? withoutCalls(draft.steps) : draft.steps;
    const plan = fillBlanks({ ...draft, steps, translations }, values);

    const fits = ({ title, text }: DraftTranslation): boolean =>
        [...title].length <= TITLE_CHARS_MAX && [...text].length <= TEXT_CHARS_MAX;
    return { ...plan, translations: plan.translations?.filter(fits) };
}

/** The languages of a draft that a plan lacks. */
export function lostLanguages(draft: Draft, plan: Plan): Schemas["Language"][] {
    const present = [plan, ...(plan.translations ?? [])].map(({ language }) => language);
    return (draft.translations ?? []).map(({ language }) => language).filter((language) => !present.includes(language));
}
