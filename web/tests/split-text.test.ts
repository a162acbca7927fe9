/** Splitting long texts. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { messageContent } from "../src/model/compose.ts";
import { jsonBytes, CONTENT_BYTES_MAX, splitText } from "../src/model/splitText.ts";

const contentOf = (text: string): unknown => messageContent({ text, mentions: [], me: "@me:x" });

test("a report of 42,000 characters is sent completely, split between lines", () => {
    const text = `${Array.from({ length: 2100 }, (_none, at) => `line ${at} value ${(at * 7) % 1000}\n`).join("")}Conclusion: allergic to *penicillin*`;
    const parts = splitText(text, contentOf);
    expect(parts.join("")).toBe(text);
    expect(parts.length).toBe(2);
    expect(parts[0]!.endsWith("\n")).toBe(true);
});

test("every text arrives completely, in messages that fit, without split characters", async () => {
    const piece = fc.constantFrom("word ", "line\n", "\n\n", "👩🏽‍⚕️", "🏴󠁧󠁢󠁥󠁮󠁧󠁿", "é", "\u0001", '"', "**b** ", "京", "a");
    await fc.assert(
        fc.property(
            fc.array(piece, { minLength: 1, maxLength: 12 }),
            fc.integer({ min: 1, max: 9000 }),
            (pieces, times) => {
                const text = pieces.join("").repeat(Math.min(times, Math.floor(90_000 / pieces.join("").length)));
                const parts = splitText(text, contentOf);
                expect(parts.join("")).toBe(text);
                for (const part of parts) {
                    expect(jsonBytes(contentOf(part))).toBeLessThanOrEqual(CONTENT_BYTES_MAX);
                    expect(/^(?:\p{M}|\u200d|\p{Emoji_Modifier}|[\udc00-\udfff])|\u200d$/u.test(part)).toBe(false);
                }
            },
        ),
        { numRuns: 12 },
    );
});
