// The column with the language in a list of people.
import { expect, test } from "vitest";
import { meaningsOf } from "../src/model/admin/import/headings.ts";
import { readLanguage } from "../src/model/admin/import/languages.ts";

test("a language is read from its tag, abbreviation or name", () => {
    for (const cell of ["fr", "fr-CH", "FR_ch", "F", "Französisch", "Franc\u0327ais (Suisse)", "French, German"])
        expect(readLanguage(cell), cell).toBe("fr");
    for (const cell of ["", "-", "es-ES", "Finnish", "Dari"]) expect(readLanguage(cell), cell).toBeUndefined();
});

test("the column is recognised, but not one about skills", () => {
    for (const heading of ["preferredLanguage", "Sprache / Langue", "Lingua"])
        expect(meaningsOf(heading)[0]?.field).toBe("language");
    expect(meaningsOf("Foreign languages")).toEqual([]);
});
