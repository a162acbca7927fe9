import { expect, test } from "vitest";
import { ProfileLanguage } from "../src/client/people/profileLanguage.ts";

test.each([
    ["fills an empty field", undefined, {}, ["de"]],
    ["leaves another language alone", "fr-CH", {}, []],
    ["replaces it if the person has chosen", "fr", { isChosen: true }, ["de"]],
    ["is not stored twice", "de", { isChosen: true }, []],
    ["does not fill the field on a shared computer", undefined, { isShared: true }, []],
    ["does not replace it on a shared computer", "fr", { isShared: true, isChosen: true }, []],
])("the language of a device %s", async (_, stored, device, expected) => {
    const written: string[] = [];
    const profile = new ProfileLanguage(async (_name, value) => void written.push(value));

    profile.receive({ "io.alphorn.language": stored });
    await profile.adopt({ language: "de", isChosen: false, isShared: false, ...device });
    expect(written).toEqual(expected);
});
