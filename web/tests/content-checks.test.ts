/** The detectors and rules that the client checks before it sends. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
    type Detector,
    findAhvNumber,
    findCardNumber,
    findIban,
    formatDetector,
    isValidFormat,
    tokenise,
    wordDetector,
} from "../src/model/contentDetectors.ts";
import {
    findingsOf,
    partOf,
    revealsMatch,
    type Rule,
    type RuleSet,
    textOfFile,
    textsOf,
} from "../src/model/contentRules.ts";

// The same examples in every run.
fc.configureGlobal({ seed: 91 });

const find = (detector: Detector, text: string): string | null => detector(tokenise(text));
const digits = (length: number) =>
    fc.string({ unit: fc.constantFrom(..."0123456789"), minLength: length, maxLength: length });
const inGroups = (text: string, separator: string): string => text.match(/.{1,4}/g)!.join(separator);
const separators = fc.constantFrom("", " ", "-", ".", "_", "\u00a0", "\u202f", "–", " - ", "\u200b", "\u00ad");

/** Latin, Arabic, Persian, Devanagari, Thai, full-width, and two mathematical scripts, which adjoin others in Unicode. */
const zeros = fc.constantFrom(0x30, 0x660, 0x6f0, 0x966, 0xe50, 0xff10, 0x1d7ce, 0x1d7ec);
const inScript = (text: string, zero: number): string =>
    text.replace(/\d/g, (digit) => String.fromCodePoint(zero + Number(digit)));

// The check digits are computed in other ways than in the detectors.
const DOUBLED = [0, 2, 4, 6, 8, 1, 3, 5, 7, 9];
function card(first15: string): string {
    const sum = [...first15].reduce((sum, digit, at) => sum + (at % 2 ? Number(digit) : DOUBLED[Number(digit)]!), 0);
    return first15 + ((sum * 9) % 10);
}
const swissIban = (account: string): string =>
    `CH${String(98n - (BigInt(`${account}121700`) % 97n)).padStart(2, "0")}${account}`;
function ahvNumber(nine: string): string {
    const weights = [1, 3, 1, 3, 1, 3, 1, 3, 1, 3, 1, 3];
    const sum = weights.reduce((sum, weight, at) => sum + weight * Number(`756${nine}`[at]), 0);
    return `756${nine}${Math.ceil(sum / 10) * 10 - sum}`;
}

const numbers: [string, Detector, fc.Arbitrary<string>][] = [
    [
        "card number",
        findCardNumber,
        fc.tuple(fc.constantFrom("40", "49", "51", "55"), digits(13)).map((all) => card(all.join(""))),
    ],
    ["IBAN", findIban, digits(17).map(swissIban)],
    ["AHV number", findAhvNumber, digits(9).map(ahvNumber)],
];

describe.each(numbers)("%s", (_name, detector, valid) => {
    test("is found with any separator, in any script, between other text", async () => {
        const before = fc.constantFrom("", "Nr. ", "Bed 12, ", "(", "line\n", "scan_", "12;");
        const after = fc.constantFrom("", ".", " 12/27", ".pdf", "\n7", ") today");
        await fc.assert(
            fc.property(valid, separators, zeros, before, after, (number, separator, zero, start, end) => {
                const found = find(detector, start + inScript(inGroups(number, separator), zero) + end);
                expect(found?.replace(/[^A-Z\d]/g, "")).toBe(number);
            }),
            { numRuns: 500 },
        );
    });

    test("with one wrong digit is not found", async () => {
        await fc.assert(
            fc.property(valid, fc.nat(), fc.integer({ min: 1, max: 9 }), (number, place, step) => {
                const at = 3 + (place % (number.length - 3));
                const wrong = number.slice(0, at) + ((Number(number[at]) + step) % 10) + number.slice(at + 1);
                expect(find(detector, wrong)).toBeNull();
            }),
            { numRuns: 500 },
        );
    });

    test("is not found within a longer number, or across lines", async () => {
        await fc.assert(
            fc.property(valid, (number) => {
                for (const text of [`${number}0`, `9${number}`, inGroups(number, "\n"), inGroups(number, ", ")])
                    expect(find(detector, text)).toBeNull();
            }),
        );
    });
});

test("published examples are found", () => {
    const examples: [Detector, string[]][] = [
        [findCardNumber, ["4111 1111 1111 1111", "5555-5555-5555-4444", "2223003122003222", "3782 822463 10005"]],
        [findCardNumber, ["3056 930902 5904", "6011111111111117", "3566002020360505", "6205 5000 0000 0000 004"]],
        [findIban, ["CH93 0076 2011 6238 5295 7", "DE89370400440532013000", "GB29 NWBK 6016 1331 9268 19"]],
        [findIban, ["FR14 2004 1010 0505 0001 3M02 606", "IT60 X054 2811 1010 0000 0123 456", "NO93 8601 1117 947"]],
        [
            findIban,
            ["LI21 0881 0000 2324 013A A", "MT84 MALT 0110 0001 2345 MTLC AST0 01S", "AT 61 1904 3002 3457 3201"],
        ],
        [findAhvNumber, ["756.9217.0769.85", "756 1234 5678 97"]],
    ];
    for (const [detector, texts] of examples)
        for (const text of texts) expect(find(detector, `see ${text.toLowerCase()}, thanks`)).toBe(text);
});

const findsNumber = (text: string) => [findCardNumber, findIban, findAhvNumber].some((one) => find(one, text) !== null);

test("phone numbers, dates, bar codes and measurements are not found, whatever their digits are", async () => {
    const shapes = [
        "+41 79 ### ## ##",
        "0041 44 ### ## ## / 079 ### ## ##",
        "044 756 ## ## / 079 ### ## ##",
        "+49##############",
        "+49## #### #### ####",
        "0049 151 ########",
        "(4##) ###-####",
        "##.##.20## - ##.##.20##",
        "20##-##-## ##:##:##",
        "20############",
        "4############",
        "0.4###############",
        "4# ##### ##### ##### ##### #####",
        "RR 1##/##, 3#.# °C, 4### ml, 5### IE",
        "at ## we go to room 4 now",
    ];
    await fc.assert(
        fc.property(digits(30), (random) => {
            for (const shape of shapes) {
                let at = 0;
                const text = shape.replace(/#/g, () => random[at++]!);
                expect(findsNumber(text), text).toBe(false);
            }
        }),
        { numRuns: 300 },
    );
});

test("the middle of an IBAN is not a card number", () => {
    expect(find(findCardNumber, inGroups(swissIban("41111111111111117"), " "))).toBeNull();
    expect(find(findCardNumber, "CH93 0076 2011 6238 5295 7 4111 1111 1111 1111")).toBe("4111 1111 1111 1111");
});

test.each([
    ["P-#######", "Please see p-1234567.", "P-1234567"],
    ["P-#######", "P1234567", "P1234567"],
    ["P#######", "P 1234567", "P 1234567"],
    ["P-#######", "Ｐ‑１２３４５６７", "P-1234567"],
    ["P-#######", "P-123456", null],
    ["P-#######", "P-12345678", null],
    ["P-#######", "OP-1234567", null],
    ["??-#####", "case kb/20261", "KB/20261"],
    ["??-#####", "12-20261", null],
    ["########", "Fall 26122026", "26122026"],
    ["########", "on 26.12.2026", null],
    ["########", "2026-12-26", null],
    ["7#####", "612345", null],
    ["### ###", "123 456", "123 456"],
    ["### ###", "079 123 45 67", null],
    ["### ###", "41 079 123", null],
])("the format %s in %s finds %s", (format, text, found) => {
    expect(find(formatDetector(["X#########", format]), text)).toBe(found);
});

test("a format is never a regular expression", () => {
    for (const format of ["(#+)+#####", "\\d{7}", "####", "#".repeat(41), ""])
        expect(isValidFormat(format)).toBe(false);
    expect(isValidFormat("P.#####")).toBe(true);
    expect(find(formatDetector(["P.#####"]), "PX12345")).toBeNull();
});

test.each([
    ["HIV", "she is hiv-positive", "HIV"],
    ["HIV", "in the archive", null],
    ["HIV", "hives", null],
    ["streng vertraulich", "STRENG\n **vertraulich**", "streng vertraulich"],
    ["streng vertraulich", "streng und vertraulich", null],
    ["Diagnose*", "die Diagnosenliste", "Diagnose…"],
    ["Diagnose*", "Diagnostik", null],
    ["décès", "DECE\u0300S", "décès"],
    ["Strasse", "Stra\u00adße", "Strasse"],
])("the word %s in %s finds %s", (word, text, found) => {
    expect(find(wordDetector(["streng geheim", word]), text)).toBe(found);
});

test("no text of 64 kB makes the largest rules slow", () => {
    const formats = Array.from({ length: 10 }, (_, at) => `${"# ".repeat(19)}${"ABCDEFGHIJ"[at]}`);
    const words = Array.from({ length: 200 }, (_, at) => `${"1 ".repeat(48)}x${at}`);
    const all = [findCardNumber, findIban, findAhvNumber, formatDetector(formats), wordDetector(words)];
    const pieces = ["1", "1 ", "4111 ", "CH9 ", "756 ", "\u0301\u0316", "\u{1d7f6} ", "<a "];
    for (const piece of pieces) {
        const text = piece.repeat(65_536 / piece.length);
        // Processor time does not depend on the load of the machine. A quadratic detector needs minutes here.
        const start = process.cpuUsage();
        const tokens = tokenise(textsOf({ body: text, formatted_body: text })[0]!);
        for (const detector of all) expect(detector(tokens)).toBeNull();
        expect(process.cpuUsage(start).user / 1000, piece).toBeLessThan(5_000);
    }
});

const CARD = [partOf("4111 1111 1111 1111")];

function ruleSet(...rules: Partial<Rule>[]): RuleSet {
    const base: Rule = { name: "", detector: "card_number", classes: null, without_class: true, action: "block" };
    return {
        rules: rules.map((rule, at) => ({ rule_id: String(at), rule: { ...base, ...rule } })),
        rooms: {
            plain: { class_id: null, has_outsiders: false },
            guests: { class_id: null, has_outsiders: true },
            daily: { class_id: "daily", has_outsiders: false },
            care: { class_id: "care", has_outsiders: false },
            care2: { class_id: "care", has_outsiders: false },
            careGuests: { class_id: "care", has_outsiders: true },
            vault: { class_id: "vault", has_outsiders: false },
        },
        stricter_classes: { daily: ["care", "vault"], care: ["vault"], vault: [] },
    };
}

const ROOMS = [...Object.keys(ruleSet().rooms), "unknown"];
const roomsOf = (rule: Partial<Rule>, from?: string) =>
    findingsOf(ruleSet(rule), CARD, ROOMS, from)[0]?.rooms.join(" ");

test("a rule applies in its classes, and wherever the class is not known", () => {
    expect(roomsOf({})).toBe(ROOMS.join(" "));
    expect(roomsOf({ classes: ["daily"] })).toBe("plain guests daily unknown");
    expect(roomsOf({ classes: ["vault"], without_class: false })).toBe("vault unknown");
    expect(roomsOf({ only_with_outsiders: true })).toBe("guests careGuests unknown");
    expect(roomsOf({ detector: "iban" })).toBeUndefined();
});

test("forwarding is free only within a class or to a stricter one, and without outsiders", () => {
    const rule: Partial<Rule> = { detector: "forwarding", classes: ["care"], without_class: false };
    expect(roomsOf(rule, "care")).toBe("plain guests daily careGuests unknown");
    expect(roomsOf({ ...rule, only_with_outsiders: true }, "care")).toBe("guests careGuests unknown");
    expect(roomsOf(rule, "unknown")).toBe(ROOMS.slice(0, -1).join(" "));
    expect(roomsOf(rule, "daily")).toBeUndefined();
    expect(roomsOf(rule)).toBeUndefined();
});

test("the strictest rule comes first, and an unknown kind of rule is not skipped", () => {
    const set = ruleSet({ action: "warn" }, { action: "block" }, { action: "ask_reason" });
    expect(findingsOf(set, CARD, ["plain"]).map(({ rule }) => rule.action)).toEqual(["block", "ask_reason", "warn"]);
    expect(() => findingsOf(ruleSet({ detector: "later" as never }), CARD, ["plain"])).toThrow();
});

test("links are also checked as people read them", () => {
    const set = ruleSet({}, { detector: "words", terms: ["décès"] });
    const count = (text: string) => findingsOf(set, [partOf(text)], ["plain"]).length;
    for (const query of ["4111%201111%201111%201111", "4111+1111+1111+1111", "%&b=d%C3%A9c%C3%A8s"])
        expect(count(`see https://x/?a=${query}`), query).toBe(1);
    expect(count("https://x/?a=1%202+3")).toBe(0);
});

test("a reason must not repeat what was found", () => {
    const set = ruleSet({}, { detector: "words", terms: ["HIV"], classes: [], without_class: false });
    const findings = findingsOf(set, CARD, ["plain"]);
    expect(revealsMatch(set, findings, "The bank asked for it on 26.12.")).toBe(false);
    for (const reason of ["for 4111111111111111", "card41, 11, 1111 1111 1111", "because of hiv"])
        expect(revealsMatch(set, findings, reason), reason).toBe(true);
});

test("a forwarded message is checked without its keys and addresses", () => {
    const content = {
        msgtype: "m.file",
        body: "caption",
        filename: "name.txt",
        formatted_body: '<a href="https://x/link"><b>bold</b></a>',
        file: { url: "mxc://x/y", key: { k: "secret" } },
        "org.matrix.msc3381.poll.start": { answers: [{ id: "1", "org.matrix.msc1767.text": "answer" }] },
    };
    const texts = textsOf(content).map((text) => text.trim());
    expect(texts).toEqual(["caption", "name.txt", "bold", 'href="https://x/link', "answer"]);
});

test("text files are recognised by their content", () => {
    const text = "Müller;4111";
    for (const bytes of [Buffer.from(text), Buffer.from(text, "latin1"), Buffer.from(`\ufeff${text}`, "utf16le")])
        expect(textOfFile(bytes)).toBe(text);
    expect(textOfFile(Buffer.from("abü").subarray(0, 3))).toBe("ab");
    for (const bytes of ["%PDF-1.7 4111", "PK\u0003\u0004\u0000"]) expect(textOfFile(Buffer.from(bytes))).toBeNull();
});
