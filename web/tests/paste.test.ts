// @vitest-environment jsdom
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { escapeHtml, formatMarkdown } from "../src/model/markdown.ts";
import { convertClipboard } from "../src/views/composer/paste/paste.ts";
import { standsForFiles } from "../src/views/composer/paste/files.ts";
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

test("every cell stays in its place", async () => {
    const cell = fc
        .array(fc.constantFrom("|", "\\", "<<", "^^", "---", "5", "a b", "&", "http://a.test/"), { maxLength: 3 })
        .map((parts) => parts.join(""));
    await fc.assert(
        fc.property(fc.array(fc.tuple(cell, cell, cell), { minLength: 1, maxLength: 4 }), (rows) => {
            expect(received(rows.map((row) => `<tr><td>${row.map(escapeHtml).join("<td>")}`).join(""))).toEqual(rows);
        }),
        { seed: 1 },
    );
});

test.each([
    ['<span style="display:block">bed 1</span><span style="display:block">5000 IU</span>', "bed 1\n5000 IU"],
    ['<div style="display:flex"><span>bed 1</span><span>5000 IU</span></div>', "bed 1\n5000 IU"],
    ['<div style="display:inline-grid">bed 1<span>5000 IU</span></div>', "bed 1\n5000 IU"],
    ["<style>p > .a span {display:block !important}</style><p><a class=a>bed 1<span>5000 IU", "bed 1\n5000 IU"],
    ["<aside>bed 1</aside><main>5000 IU</main>", "bed 1\n5000 IU"],
    ['<span style="display:inline-block">bed 1</span>5000 IU', "bed 1 5000 IU"],
    ['bed 1<span style="float:right">5000 IU</span>', "bed 1 5000 IU"],
    ['bed 1<span style="margin:0 0 0 1em">5000 IU</span>', "bed 1 5000 IU"],
    ["bed 1<button>5000 IU</button>", "bed 1 5000 IU"],
])("what a page shows apart stays apart, also if the plain text joins it: %s", (html, text) => {
    expect(convertClipboard(html, "bed 15000 IU")).toBe(text);
    expect(convertClipboard(html, "")).toBe(text);
});

test.each([
    ["<li><span class=a>bed 1</span><span class=b>5000 IU</span>", "BED 1\n5000 IU", "- bed 1\n  5000 IU"],
    ["<li class=lines>bed 1\n500 IU", "bed 1\n500 IU", "- bed 1\n  500 IU"],
    ["<li>bed 1<span class=unseen>2</span><span>500 IU", "bed 1\n500 IU", "- bed 1 2 500 IU"],
    ["<ol><li><span>1</span>1 mg", "1. 11 mg", "1. 11 mg"],
    ["<li>5<mark style='padding:4px'>00</mark>0 IU", "5000 IU", "• 5000 IU"],
    ["<li>bed 1<input value=5000>", "bed 1", "- bed 1 5000"],
    ["<style>@media print {a {top:0} u {display:none}}</style><li>Do <u>not</u> give", "", "- Do not give"],
    ["<li>Give <svg><text>5</text></svg> mg", "Give 5 mg", null],
])("the plain text corrects %s", (html, plain, text) => expect(convertClipboard(html, plain)).toBe(text));

test("a conversion that lacks words is reported if the plain text would lose a strike-through", () => {
    const warn = vi.fn();
    expect(convertClipboard("<s>20 mg</s> <svg><text>5 mg</text></svg>", "20 mg 5 mg", warn)).toBe("~~20 mg~~");
    expect(warn).toHaveBeenCalledOnce();
});

test.each([
    ["<span>bed 1</span><span>5000 IU</span>", "bed 15000 IU", 1],
    ["<span>bed 1</span><span>5000 IU</span>", "bed 1\n5000 IU", 0],
    ["<div>ASS</div><div></div><div>100 mg</div>", "ASS\n100 mg", 1],
    ["<tr><td>AM<td>PM<tr><td>ASS<td><td>5", "AM\tPM\nASS\t\t5", 1],
    ["<tr><td colspan=2>Plan<tr><td>ASS<td>10<sup>2</sup>", "Plan\nASS\t102", 0],
    ["<ol><li><s>Old</s><li><a href=https://a.test>New</a>", "1.\tOld\n2.\tNew <https://a.test>", 0],
])("%s with the plain text %j causes %i warnings", (html, plain, count) => {
    const warn = vi.fn();
    convertClipboard(html, plain, warn);
    expect(warn).toHaveBeenCalledTimes(count);
});

test("unknown styles neither join nor split the words of the plain text", async () => {
    const piece = fc.tuple(fc.constantFrom("1", "11", "50", "mg", "ß", "0.5"), fc.constantFrom("", " ", "\n"));
    const items = fc.array(fc.array(piece, { minLength: 1 }), { minLength: 1 });
    const words = (text: string | null) => text?.match(/[^\s•-]+/g);

    await fc.assert(
        fc.property(items, (list) => {
            const html = list.map((item) => `<li>${item.map(([text]) => `<span class=a>${text}</span>`).join("")}`);
            const plain = list.map((item) => item.flat().join("")).join("\n");
            expect(words(convertClipboard(html.join(""), plain))).toEqual(words(plain));
        }),
        { seed: 1 },
    );
});

const PLAN = [
    ["Drug", "Morning", "Noon"],
    ["Metoprolol", "50 mg", ""],
    ["ASS", "", "100 mg"],
];
const TABS = PLAN.map((row) => row.join("\t").trimEnd()).join("\n");

test.each([
    ["style=display:table", "style=display:table-row", "style=display:table-cell"],
    ["role=grid", "role=row", "role=gridcell"],
    ["", "style=display:flex", ""],
    ["", "", "style=display:inline-block"],
    ["", "style='display:grid;grid-template-columns:2fr 1fr 1fr'", ""],
    ["style='display:grid;grid-template-columns:[a] 9em repeat(2, minmax(0, 1fr))'", "style=display:contents", ""],
    ["", "class=plan-row", ""],
])("a table of divs keeps its empty cells: %s %s %s", (table, row, cell) => {
    const rows = PLAN.map((texts) => `<div ${row}>${texts.map((text) => `<div ${cell}>${text}</div>`).join("")}</div>`);
    expect(received(`<h2>Plan</h2><div ${table}>${rows.join("\n")}</div>`, PLAN.flat().join("\n"))).toEqual(PLAN);
});

test("a row that the selection cuts off stays in its table", () => {
    const html = "<div class=row><p>Drug<p>Morning<p>Noon</div><div class=row><p>Metoprolol<p>50 mg</div>";
    expect(received(html)).toEqual(PLAN.slice(0, 2));
});

test("a grid places its cells where the page does", () => {
    const cells =
        "<p>Drug<p>Morning<p>Noon<p>Metoprolol<p>50 mg<p style=grid-column:1>ASS<p style=grid-column:3>100 mg";
    expect(received(`<div style="display:grid;grid-template-columns:1fr 1fr 1fr">${cells}`)).toEqual(PLAN);
});

test.each(["div", "span"])("the tabs of the plain text show that each %s is a cell", (tag) => {
    const rows = PLAN.map((row) => `<div>${row.map((text) => `<${tag} class=c>${text}</${tag}>`).join("")}</div>`);
    expect(received(`<s>Old</s>${rows.join("")}`, `Old\n${TABS}`)).toEqual(PLAN);
});

test.each([
    ["a title and a footer", `Plan for bed 12\n${TABS}\nDr Meier`, PLAN],
    ["an empty line", TABS.replace("ASS", "\nASS"), PLAN.toSpliced(2, 0, ["", "", ""])],
    ["a subheading", TABS.replace("ASS", "New\nASS"), PLAN.toSpliced(2, 0, ["New", "", ""])],
    ["a longer row", `${TABS}\tnew`, PLAN.map((row) => [...row, row[0] === "ASS" ? "new" : ""])],
    ["a second table", `${TABS}\n\nLab\nTest\tValue\nK\t4.1`, [...PLAN, ["Test", "Value"], ["K", "4.1"]]],
    ["empty first cells", "Drug\tMorning\tNoon\n\t\t5", [PLAN[0], ["", "", "5"]]],
    ["tabs that align", "Drug\t\tMorning\tNoon\nMetoprolol\t50 mg\nASS\t\t\t100 mg", PLAN],
])("cells between tabs keep their columns with %s", (_name, plain, cells) => {
    expect(received("", plain)).toEqual(cells);
    expect(received(`<s>Old</s><pre>${plain}</pre>`, `Old\n${plain}`)).toEqual(cells);
    expect(convertClipboard("", plain)?.match(/[^\s|-]+/g)).toEqual(plain.match(/\S+/g));
});

test.each(["if (a) {\n\tb();\n\tc();\t// d\n\te();\n}", "To do\n•\tCall\n•\tWrite", "```\na\tb\nc\td\n```"])(
    "%j is no table",
    (plain) => expect(convertClipboard("", plain)).toBeNull(),
);

test.each([
    ['<img src="https://a.test/x.png">', "https://a.test/x.png", true],
    ['<img alt="A wound">', "A wound", true],
    ["", "https://a.test/x", true],
    ["", "C:\\My photos\\x.png\n", true],
    ["<table><tr><td>https://a.test/x", "https://a.test/x", false],
    ["", "ASS\t100 mg", false],
])("a picture with %j and %j is attached: %s", (html, plain, isAttached) =>
    expect(standsForFiles(html, plain, [new File([], "x.png", { type: "image/png" })])).toBe(isAttached),
);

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

test("a column without a heading keeps its values", () => {
    expect(received("", "Drug\t\tEvening\nParacetamol\t500\t\nAspirin\t\t100")[1]).toEqual(["Paracetamol", "500", ""]);
});
