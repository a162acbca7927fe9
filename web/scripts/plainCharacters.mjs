// Writes the table of what people type for characters that Unicode's normalisation leaves as they are, for the client and
// for the server. It needs `uconv` (Debian's icu-devtools). A changed table changes the server's indexes: raise FORMAT_VERSION.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";

const COPIES = ["../src/model/plainCharacters.json", "../../crates/core/model/src/text/plain_characters.json"];
const ASCII_END = 0x80;
const BASIC_PLANE_END = 0x10000;

/** What CLDR's transform Latin-ASCII lacks. */
const ADDITIONS = {
    // Accents that are typed instead of an apostrophe, the signs for hamza and ayin, saltillo, and Hebrew's geresh.
    "'": "`´ˊˋʾʿꞌ׳",
    // Catalan's middle dot.
    "-": "·",
    // Letters of Azerbaijani and of West African languages.
    e: "əǝ",
    g: "ɣ",
    o: "ɔ",
    // The final form of sigma.
    σ: "ς",
    // Persian and Arabic keyboards have different characters that look the same.
    ي: "ىی",
    ك: "ک",
};

const characters = Array.from({ length: BASIC_PLANE_END - ASCII_END }, (_, at) => String.fromCharCode(ASCII_END + at))
    .filter((character) => /[\p{L}\p{P}\p{S}]/u.test(character))
    .filter((character) => character.normalize("NFKD").toLowerCase() === character);

const transformed = execFileSync("uconv", ["-f", "utf8", "-t", "utf8", "-x", "Latin-ASCII"], {
    input: characters.join("\n"),
    encoding: "utf8",
}).split("\n");

const table = { ...ADDITIONS };
for (const [at, character] of characters.entries()) {
    const plain = /\p{Dash}/u.test(character) ? "-" : transformed[at].toLowerCase();
    const isLetter = /\p{L}/u.test(character) && /^[a-z]+$/.test(plain);
    if (isLetter || plain === "'" || plain === "-") table[plain] = (table[plain] ?? "") + character;
}

const json = `${JSON.stringify(table, Object.keys(table).sort(), 4)}\n`;
for (const copy of COPIES) writeFileSync(new URL(copy, import.meta.url), json);
