import { describe, expect, test } from "vitest";
import { LANGUAGES, language, t, type TranslationKey } from "../src/i18n/i18n.ts";
import { PICTURES, pictureOf } from "../src/views/help/pictures.ts";
import { LABEL, TOPIC_IDS, type Topic } from "../src/views/help/topic.ts";
import { topicsIn } from "../src/views/help/topics.ts";

function linesOf({ title, intro, warning, steps, notes = [] }: Topic): string[] {
    const stepLines = steps.flatMap((step) => (typeof step === "string" ? [step] : [step.computer, step.phone]));
    return [title, intro, ...(warning ? [warning] : []), ...stepLines, ...notes];
}

const labelsOf = (line: string): string[] => [...line.matchAll(LABEL)].map(([, key]) => key!).sort();

test("the addresses of released topics still work", () => {
    const released = ["start", "talking", "finding", "nodes", "keys", "urgent", "alerts", "approvals", "folder"];
    expect(TOPIC_IDS).toEqual(expect.arrayContaining(released));
});

describe.each(LANGUAGES)("the help in %s", (code) => {
    async function allLines(): Promise<string[]> {
        await language.use(code);
        return Object.values(await topicsIn(code)).flatMap(linesOf);
    }

    test("has all its pictures", () => {
        expect(TOPIC_IDS.filter((id) => PICTURES[id] && !pictureOf(id, code))).toEqual([]);
    });

    test("names only labels that exist, are loaded with it, and have no gaps", async () => {
        const keys = (await allLines()).flatMap(labelsOf) as TranslationKey[];

        expect(keys).toContain("shell.alerts");
        expect(keys.filter((key) => t(key) === key || t(key).includes("{"))).toEqual([]);
    });

    test("spells out a label only where it cannot take it from the client", async () => {
        const quotations = (await allLines()).flatMap((line) => line.match(/[“«].*?[”»]/g) ?? []);

        // A button of the desktop program, and the wall sheet with its four languages at once.
        expect(quotations.filter((quotation) => !t("ringing.computersHint").includes(quotation))).toEqual([]);
        expect(t("help.sheetOfflineText")).toContain(`${t("shell.alerts")} › ${t("link.folder")}`);
    });

    test("has the steps and labels of the English one, and describes each picture", async () => {
        const english = await topicsIn("en");
        const topics = await topicsIn(code);

        for (const id of TOPIC_IDS) {
            expect(linesOf(topics[id]).map(labelsOf), id).toEqual(linesOf(english[id]).map(labelsOf));
            expect("pictureAlt" in topics[id], id).toBe(id in PICTURES);
        }
    });

    test("has no stray braces, and follows the client's typography", async () => {
        const faulty = (await allLines()).filter((line) => /[{}ß!]| [?:;»]|« /.test(line.replace(LABEL, "label")));
        expect(faulty).toEqual([]);
    });
});
