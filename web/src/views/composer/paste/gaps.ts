/** Adds the spaces, tabs and line breaks that the text of the HTML lacks. */
import type { PlainText } from "./plainText.ts";
import { formNumber, type Run } from "./runs.ts";

/** The edge of a box. It becomes a space where two words would touch. */
export const EDGE: Run = { text: "", mark: "" };

/** Returns the lines into which the runs fall. */
export function withGaps(runs: readonly Run[], plain: PlainText): Run[][] {
    const gaps = plain.gapsBefore(runs);
    let line: Run[] = [];
    const lines = [line];

    for (const [index, run] of runs.entries()) {
        if (run === EDGE) continue;
        const gap = gaps.get(run) ?? "";

        if (gap.includes("\n") && line.some(({ source }) => source?.trim())) {
            line = [];
            lines.push(line);
        }

        const tabs = gap.slice(gap.lastIndexOf("\n") + 1).replace(/[^\t]/g, "");
        const before = line.at(-1)?.text ?? "";
        const isAtEdge = runs[index - 1] === EDGE && /[^\s([]$/.test(before) && /[^\s.,;:!?)\]]/.test(run.text);

        if (tabs) {
            while (line.at(-1)?.text.trim() === "") line.pop();
            line.push({ text: tabs, mark: "" });
        } else if (isAtEdge || (gap && /\S$/.test(before))) {
            line.push({ text: " ", mark: run.mark });
            plain.joinsWords ||= !gap;
        }

        plain.mayJoinNumbers ||= formNumber(line.at(-1), run);
        line.push(run);
    }

    return lines;
}
