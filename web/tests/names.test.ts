/** Hostile display names. */
import { expect, test } from "vitest";
import { cleanLines, cleanName, hue, initials, localpart } from "../src/model/names.ts";

test("a name cannot reverse, hide or break the surrounding text", () => {
    expect(cleanName("Anna\u202eevil\u2066", "x")).toBe("Annaevil");
    expect(cleanName("Dr.\nAnna\u0000  Meier", "x")).toBe("Dr. Anna Meier");
    expect(cleanName("\u200b\u3164\ufeff", "anna")).toBe("anna");
    expect(cleanName("a".repeat(5000), "x").length).toBeLessThanOrEqual(100);
    expect(cleanName(`Z${"\u0351".repeat(80)}algo`, "x").length).toBeLessThan(12);
});

test("joiners and direction marks remain where they are legitimate", () => {
    const names = [
        "Dr. Keller 👩🏽‍⚕️",
        "Familie 👨‍👩‍👧‍👦",
        "Team 🏴󠁧󠁢󠁥󠁮󠁧󠁿",
        "Pirat 🏴‍☠️",
        "ශ්‍රීමා",
        "علی‌رضا",
        "ന്‍",
        "श्री‌मान",
        "שרה (כהן)",
        "葛\u{e0100}城",
        "نسخة\u200f (2)",
        "ᠮᠣᠩᠭᠣᠯ\u180b",
    ];
    for (const name of names) expect(cleanName(name, "x")).toBe(name);
    // Without the surrounding script, these characters only deceive.
    expect(cleanName("An\u200dna\u200c", "x")).toBe("Anna");
    expect(cleanName("علی\u200c\u200c\u200cرضا", "x")).toBe("علی\u200cرضا");
    expect(cleanName("\u200d\u200c\u{e0067}", "anna")).toBe("anna");
    expect(cleanName("👩\u{e0067}\u{e007f}", "x")).toBe("👩");
});

test("a long name is cut between characters", () => {
    expect(cleanName("👩🏽‍⚕️".repeat(120), "x")).toBe(`${"👩🏽‍⚕️".repeat(99)}…`);
});

test("initials have two letters, without titles", () => {
    expect(initials("Nadia Frei")).toBe("NF");
    expect(initials("Dr. Elif Yalçın")).toBe("EY");
    expect(initials("Anna Meier (@anna:seeburg.test)")).toBe("AM");
    expect(initials("anna")).toBe("AN");
    expect(initials("💥")).toBe("");
});

test("the local part of a user id, also of an invalid one", () => {
    expect(localpart("@anna:example.org")).toBe("anna");
    expect(localpart("nothing")).toBe("nothing");
});

test("an id always has the same of twelve colours", () => {
    const hues = new Set(Array.from({ length: 500 }, (_, index) => hue(`@user${index}:x`)));
    expect(hues.size).toBe(12);
    expect(hue("@anna:x")).toBe(hue("@anna:x"));
});

test("numbers on different lines stay apart", () => {
    expect(cleanName("Room 1\n2 mg\t3 times", "")).toBe("Room 1 ↵ 2 mg 3 times");
    expect(cleanLines("Room 1\r\n\n2 mg at 8\n4 mg", 100, 2)).toBe("Room 1\n2 mg at 8 ↵ 4 mg");
});
