// @vitest-environment jsdom
/** Formatting must not change the meaning of a text. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { formatMarkdown } from "../src/model/markdown.ts";
import { processorMs } from "./processorTime.ts";

/** The text as browsers and other clients show it. */
function shown(text: string): string {
    const { body, html } = formatMarkdown(text);
    expect(body).toBe(text);
    if (html === null) return text;
    const box = document.createElement("div");
    box.innerHTML = html.replace(/<br>|<\/(p|li|blockquote|pre)>/g, "\n");
    return box.textContent ?? "";
}

const signs = (text: string): string => text.replace(/\s+/g, "");
/** Characters that can be formatting marks. */
const MARKS = /[*_~`>-]/g;

test("plain text stays plain", () => {
    for (const text of ["Good morning", "1 < 2 & 3 > 2", 'It\'s "fine"', "one\ntwo", "one\n\ntwo"])
        expect(formatMarkdown(text)).toEqual({ body: text, html: null });
});

test("amounts, dates, paths and names are not formatting", () => {
    const typed = [
        "26. Dezember",
        "24. Dezember Anna\n26. Dezember Ben\n31. Dezember Carl",
        "1. Januar Anna\n2. Januar Ben",
        "Dafalgan 1*500 mg 3*täglich",
        "1*2*3",
        "> 100",
        "> 100 mg/dl heute",
        "> Norm",
        "> Glukose hoch\n> 100 mg/dl",
        "- 5 °C",
        "- 5 °C\n- 6 °C",
        "- 5 °C im Kühlschrank\n- Anna\n- Ben",
        "+ 3\n+ 4",
        "\\\\server\\praxis",
        "C:\\_alt_\\x",
        "\\*x\\*",
        "a_b_c",
        "_5_",
        "__init__",
        "_init_.py",
        "2**3",
        "2**3**4",
        "#5",
        "# 5 Betten",
        "~5~",
        "~5 mg~",
        "~5 mg, ~10 mg",
        "5 ~ 10",
        "*.log*",
        "*-5 °C*",
        "Preis* ohne Gewähr",
        "* gilt ab 1.1.",
        "Ärzt*innen und Patient*innen",
        "f***",
        "*_*",
        "^_^",
        "Name: ____ Zimmer: ____",
        "---",
        "Titel\n---",
        "a | b\n--|--\n1 | 2",
        "l`hôpital et l`école",
        "5` 30``",
        "https://example.org/_a_/b*c*d",
        "[x](https://example.org)",
        "&amp; &#35; &copy;",
        "<b>5</b>",
        "1)\n2)",
        "100 %_",
        "```",
        "``` ```",
    ];
    for (const text of typed) expect(formatMarkdown(text), text).toEqual({ body: text, html: null });
});

test("clearly intended formatting works as in WhatsApp, Slack and Markdown", () => {
    const cases: [string, string][] = [
        ["**bold** and `code`", "<strong>bold</strong> and <code>code</code>"],
        [
            "*Wichtig:* bitte _heute_, nicht ~morgen~!",
            "<strong>Wichtig:</strong> bitte <em>heute</em>, nicht <del>morgen</del>!",
        ],
        ["~~5 mg~~ **10 mg**", "<del>5 mg</del> <strong>10 mg</strong>"],
        ["*3*500 mg täglich*", "<strong>3*500 mg täglich</strong>"],
        ["*_beides_*", "<strong><em>beides</em></strong>"],
        ["(*Anna*)", "(<strong>Anna</strong>)"],
        ["*👍 super*", "<strong>👍 super</strong>"],
        ["*https://example.org*", "<strong>https://example.org</strong>"],
        ["```\n1 * 2\n  3\n```", "<pre><code>1 * 2\n  3</code></pre>"],
        ["```json\n{}\n```", "<pre><code>json\n{}</code></pre>"],
        ["Liste:\n- Anna\n- Ben", "<p>Liste:</p><ul><li>Anna</li><li>Ben</li></ul>"],
        ["> wie gestern besprochen\nJa", "<blockquote>wie gestern besprochen</blockquote><p>Ja</p>"],
        ["*a*\n\n  b  c", "<strong>a</strong><br><br>&nbsp; b&nbsp; c"],
    ];
    for (const [text, html] of cases) expect(formatMarkdown(text).html, text).toBe(html);
});

test("typed HTML is text, and images are not loaded", () => {
    for (const text of [
        "**a** <script>alert(1)</script>",
        "**a** <img src=x onerror=alert(1)>",
        "**a** ![x](https://elsewhere/x.png)",
    ]) {
        expect(formatMarkdown(text).html).not.toMatch(/<(script|img)/);
        expect(signs(shown(text))).toBe(signs(text.replaceAll("**", "")));
    }
});

/** Texts with characters that could be formatting, and arbitrary ones. */
const pieces = fc.constantFrom(
    ..."*_~`>-#+.|[]()\\/<&:;!\"'",
    "**",
    "~~",
    "```",
    "> ",
    "- ",
    "* ",
    "1. ",
    "2. ",
    "\n",
    "\n\n",
    " ",
    "  ",
    "\t",
    "a",
    "Anna",
    "5",
    "26",
    "mg",
    "é",
    "京",
    "👩🏽‍⚕️",
    "علی‌رضا",
    "https://x.org/a_b_",
    "&amp;",
    "<b>",
);
const texts = fc.oneof(
    fc.array(pieces, { maxLength: 40 }).map((all) => all.join("")),
    fc.string({ unit: "binary", maxLength: 60 }).map((text) => text.replace(/[\r\0]/g, "")),
);

test("every character remains visible, except formatting marks", async () => {
    await fc.assert(
        fc.property(texts, (text) => {
            const [seen, typed] = [signs(shown(text)), signs(text)];
            expect(seen.replace(MARKS, "")).toBe(typed.replace(MARKS, ""));
            // The visible text is the typed text without some marks, in the same order.
            let at = 0;
            for (const sign of typed) if (seen.startsWith(sign, at)) at += sign.length;
            expect(at).toBe(seen.length);
        }),
        { numRuns: 3000 },
    );
});

test("texts without words are never formatted: calculations, comparisons and ranges", async () => {
    const figures = fc.constantFrom(..."*_~>-+.0123456789 \n=/%°", " > ", "- ", "* ", "1. ");
    await fc.assert(
        fc.property(
            fc.array(figures, { maxLength: 40 }).map((all) => all.join("")),
            (text) => {
                // Double marks around a number are formatting: `**500**`.
                fc.pre(!/\*\*|~~/.test(text));
                expect(formatMarkdown(text).html).toBeNull();
            },
        ),
        { numRuns: 3000 },
    );
});

test("very long texts are processed quickly, regardless of their content", () => {
    for (const piece of [
        "*a ",
        "_a",
        "**a *b ",
        "`a",
        "> a b\n",
        "- a\n",
        "- a\n- 5\n",
        "```a\n",
        "~a~",
        "a",
        "www.",
        "*",
        "* ",
        "https://",
        "(*",
    ]) {
        const usedMs = processorMs(() => {
            formatMarkdown(piece.repeat(Math.ceil(60_000 / piece.length)));
        });
        expect(usedMs, piece).toBeLessThan(1500);
    }
});
