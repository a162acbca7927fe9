/** The content of alerts and templates: defaults, blanks and ids. */
import type { Plan, Schemas, Severity, Step, Target } from "./api.ts";

export const SEVERITIES: readonly Severity[] = ["information", "urgent", "critical"];

const BLANK = /\{([^{}]+)\}/g;

export function blanksOf({ title, text }: Pick<Plan, "title" | "text">): string[] {
    return [...new Set([title, text].flatMap((part) => [...part.matchAll(BLANK)].map((match) => match[1]!)))];
}

/** Plain text and the names of blanks, in turn. */
export const splitAtBlanks = (text: string): string[] => text.split(BLANK);

/** The title of a template where a blank cannot be marked: "Evacuate …" for "Evacuate {place}". */
export function listedTitle({ title }: Pick<Plan, "title">): string {
    const short = title.replace(BLANK, "…");

    // A title that consists of blanks keeps their names.
    return /[\p{L}\p{N}]/u.test(short) ? short : title.replace(BLANK, "$1…");
}

export function fillBlanks(plan: Plan, values: ReadonlyMap<string, string>): Plan {
    const fill = (text: string) => text.replace(BLANK, (blank, name: string) => values.get(name)?.trim() || blank);
    const translations = plan.translations?.map((one) => ({ ...one, title: fill(one.title), text: fill(one.text) }));
    return { ...plan, title: fill(plan.title), text: fill(plan.text), translations };
}

export const withoutCalls = (steps: Step[]): Step[] => steps.map((step) => ({ ...step, voice: false }));

/** The usual steps of a severity, with the channels that the server has. */
export function defaultSteps(severity: Severity, audience: Target[], channels: readonly Schemas["Channel"][]): Step[] {
    const chat: Step = { audience: [], deputies: false, email: false, sms: false, voice: false, wait_seconds: 180 };
    const all = {
        ...chat,
        email: channels.includes("email"),
        sms: channels.includes("sms"),
        voice: severity === "critical" && channels.includes("voice"),
    };
    if (severity === "information") return [{ ...chat, audience, wait_seconds: 3 * 3_600 }];
    if (severity === "urgent") return [{ ...chat, audience }, all, { ...all, deputies: true }];
    return [{ ...all, audience }, all, { ...all, deputies: true }].map((step) => ({ ...step, wait_seconds: 120 }));
}

/** An id for a new template, rota, source or webhook, which can be typed on the command line. */
export function unusedId(title: string, existing: readonly { id: string }[], kind: string): string {
    const taken = existing.map(({ id }) => id);
    const letters = title.replace(BLANK, " ").normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();
    const base =
        letters
            .slice(0, 50)
            .match(/[a-z0-9]+/g)
            ?.join("-") ?? kind;
    let id = base;
    for (let number = 2; taken.includes(id); number++) id = `${base}-${number}`;
    return id;
}

/** What a preview needs to count the first recipients of a plan. */
export function firstAudience({ steps, severity }: Plan, template: string | null | undefined): Schemas["Audience"] {
    const channels = (["email", "sms", "voice"] as const).filter((channel) => steps.some((step) => step[channel]));
    return { audience: steps[0]!.audience, template, channels, severity };
}
