import { expect, test } from "vitest";
import { editContent, messageContent } from "../src/model/compose.ts";
import { findMentions, type MentionContext } from "../src/model/typedMentions.ts";

const MEMBERS = Object.entries({
    "n.favre": "Noémie Favre",
    "m.silva": "Maria Silva (Cardiology)",
    "m.silva2": "Maria Silva (Ward 4B)",
    "m.souza": "Maria de Souza",
    "jl.roux": "Jean-Luc Roux",
    "l.ndiaye": "Léa N’Diaye",
    "a.meier": "Dr. Anna Meier",
    "p.martin": "Paul Martin",
    "m.graf": "Martin Graf",
}).map(([username, name]) => ({ id: `@${username}:lac.example`, name }));

const CONTEXT: MentionContext = {
    members: MEMBERS,
    isComplete: true,
    colleagues: [{ id: "@a.keller:lac.example", name: "Anna Keller" }],
    chosen: [],
    earlier: [],
};

const usernameOf = (id: string): string => id.slice(1, id.indexOf(":"));

/** Who is notified, and the unclear names with their candidates. */
function outcome(text: string, context: Partial<MentionContext> = {}): string[] {
    const { mentions, unclear } = findMentions(text, { ...CONTEXT, ...context });
    const content = messageContent({ text, mentions, me: "@me:lac.example" });
    const { user_ids: ids = [] } = content["m.mentions"] as { user_ids?: string[] };
    expect(content.body).toBe(text);

    return [
        ...ids.map(usernameOf),
        ...unclear.map((one) => `${one.text}? ${one.candidates.map(({ id }) => usernameOf(id)).join(" ")}`.trim()),
    ];
}

test.each([
    "@Noémie peux-tu venir ?",
    "@noemie",
    "@NOE\u0301MIE, vite",
    "Merci @Noémie.",
    "Merci @Noémie. Martin arrive",
    "Merci,@Noémie!",
    "(@Noémie)",
    "*@Noémie*",
    "_@Noémie_",
    "@Noémie\u00a0: lit 12",
    "@Noémie:lit 12",
    "@Noémie's patient",
    "@Noémie\nFavre",
    "@noemie favre",
    "@Favre Noémie",
    "@Favre",
    "@n.favre",
    "@n.favre:lac.example.",
    "l`armoire, @Noémie, l`autre",
])("%j mentions her", (text) => expect(outcome(text)).toEqual(["n.favre"]));

test.each([
    "noemie@favre.ch",
    "x+y@Noémie",
    "https://example.org/?to,@Noémie",
    "`@Noémie`",
    "```\n@Noémie\n```",
    "rdv @14h, 2 @ 5 mg",
    "@",
])("%j is no mention", (text) => expect(outcome(text)).toEqual([]));

test.each([
    ["@Jean-Luc et @N'Diaye", ["jl.roux", "l.ndiaye"]],
    ["@Dr. Meier", ["a.meier"]],
    ["@Maria Souza", ["m.souza"]],
    ["@Maria Silva (ward 4b)", ["m.silva2"]],
    ["@Maria Silva (@m.silva:lac.example)", ["m.silva"]],
    ["@Maria de garde", ["@Maria? m.silva m.silva2 m.souza"]],
    ["@Maria Silva", ["@Maria Silva? m.silva m.silva2"]],
    ["@Martin", ["@Martin? p.martin m.graf"]],
    ["@Jean", ["@Jean? jl.roux"]],
    ["@Noémi", ["@Noémi? n.favre"]],
    ["@Zoé", ["@Zoé?"]],
    ["@n.favre:evil.example", ["@n.favre:evil.example?"]],
    ["@Anna Keller", ["@Anna Keller? a.meier"]],
    ["@room 12", ["@room?"]],
])("%j gives %j", (text, expected) => expect(outcome(text)).toEqual(expected));

test("only the mention itself becomes a link", () => {
    const text = "@Anna, not @Anna Keller, `@Anna` or info@Anna";
    const { formatted_body: html } = messageContent({ text, ...findMentions(text, CONTEXT), me: "" });

    expect(String(html).match(/<a /g)).toHaveLength(1);
});

test("no name is unique before all members are known", () => {
    expect(outcome("@Noémie", { isComplete: false })).toEqual(["@Noémie? n.favre"]);
    expect(outcome("@Noémie Favre", { isComplete: false, chosen: [MEMBERS[0]!] })).toEqual(["n.favre"]);
});

test("an edit keeps its mention after a namesake has joined", () => {
    expect(outcome("@Maria, bed 12", { earlier: [MEMBERS[1]!.id] })).toEqual(["m.silva"]);
});

test("a name that is added to a caption notifies, and stays a mention", () => {
    const text = "For @Noémie";
    const old = { msgtype: "m.image", body: "wound.jpg", url: "mxc://lac/1", "m.mentions": {} };
    const edit = editContent("$1", { text, ...findMentions(text, CONTEXT), me: "" }, [], old);

    const mentioned = { "m.mentions": { user_ids: [MEMBERS[0]!.id] } };
    expect(edit).toMatchObject({ ...mentioned, "m.new_content": mentioned });
});
