// @vitest-environment jsdom
import fc from "fast-check";
import { expect, test } from "vitest";
import { escapeHtml, formatMarkdown } from "../src/model/markdown.ts";
import { convertClipboard } from "../src/views/composer/paste/paste.ts";
import { quoted } from "../src/views/timeline/forwarding.ts";
import { sanitise } from "../src/views/timeline/sanitise.ts";

/** The cells as readers see them. */
function received(html: string, plain = "x") {
    const page = document.createElement("div");
    page.innerHTML = sanitise(formatMarkdown(convertClipboard(html, plain)!).html!)!.replaceAll("<br>", "\n");
    return [...page.querySelectorAll("tr")].map((row) =>
        [...row.cells].map(
            ({ textContent, colSpan, rowSpan }) =>
                textContent + (colSpan * rowSpan > 1 ? ` ${colSpan}x${rowSpan}` : ""),
        ),
    );
}

test.each([
    ["New dose <s>20 mg</s> 10 mg", "New dose ~~20 mg~~ 10 mg"],
    ["<s>20 </s><s><b>mg </b></s>10 mg", "~~20 mg~~ 10 mg"],
    ["1<del>0</del>0 mg", "10\u03360 mg"],
    ["<style><!-- .a, p.b {text-decoration:line-through} --></style><p class=b>5", "~~5~~"],
    ["4×10<sup>9</sup>/l, O<span style='vertical-align:sub'>2</span>, 10<sup>1.5</sup>", "4×10⁹/l, O₂, 10^(1.5)"],
    ["50 <span style='font-family:Symbol'>m</span>g", "50 μg"],
    [
        '<a href="https://a.test/x">Plan</a> <a href="javascript:x()">B</a><script>x()</script>',
        "Plan (https://a.test/x) B",
    ],
    ["<ol start=3><li><p>A<ul><li>B</ul><li>C</ol>", "3. A\n    • B\n4. C"],
    ["<ul><li>5 °C<li>Cool</ul>", "• 5 °C\n- Cool"],
    [
        "<p style='mso-list:l0 level1'><![if !supportLists]><span style='mso-list:Ignore'>2.<span>&nbsp; </span></span><![endif]>Call<o:p></o:p>",
        "2. Call",
    ],
    ["<div style='white-space:pre'>  if (<b>x</b>)</div>", null],
    ["<table><tr><td>One cell</table>", null],
])("pasting %s", (html, text) => expect(convertClipboard(html, "x")).toBe(text));

test("merged cells stay merged", () => {
    expect(received("<table><tr><td colspan=2 rowspan=2>A<td>B<tr><td><p>C<p>D<tr><td><td>E</table>")).toEqual([
        ["A 2x2", "B"],
        ["C\nD"],
        ["", "E", ""],
    ]);
});

test("Excel's long texts are whole and not merged, and its hidden rows stay out", () => {
    const rows =
        "<tr><td colspan=2 style='mso-ignore:colspan'>Meto<span style='display:none'>prolol</span><td>5<tr style='display:none'><td>x";
    expect(received(`<html xmlns:x="urn:schemas-microsoft-com:office:excel"><table>${rows}`)).toEqual([
        ["Metoprolol", "", "5"],
    ]);
});

test("text with tabs is a table, unless they only indent", () => {
    expect(received("", '\tAM\tPM\n"A\nB"\t\t"5"\n')).toEqual([
        ["", "AM", "PM"],
        ["A\nB", "", '"5"'],
    ]);
    expect(convertClipboard("", "\tone\n\ttwo")).toBeNull();
});

test("every cell stays in its place", () => {
    const cell = fc
        .array(fc.constantFrom("|", "\\", "<<", "^^", "---", "5", "a b", "&", "http://a.test/"), { maxLength: 3 })
        .map((parts) => parts.join(""));
    fc.assert(
        fc.property(fc.array(fc.tuple(cell, cell, cell), { minLength: 1, maxLength: 4 }), (rows) => {
            expect(received(rows.map((row) => `<tr><td>${row.map(escapeHtml).join("<td>")}`).join(""))).toEqual(rows);
        }),
        { seed: 1 },
    );
});

test("a forwarded text cannot leave its quotation", () => {
    const shown = { type: "text", style: "emote", body: "a\nb", html: "a</blockquote>b" } as const;
    expect(
        quoted({ type: "m.room.message", content: { msgtype: "m.emote" } }, shown, "<B>:")[0]!.content,
    ).toMatchObject({
        msgtype: "m.text",
        body: "<B>:\n> a\n> b",
        formatted_body: "<p><em>&lt;B&gt;:</em></p><blockquote>ab</blockquote>",
    });
});
