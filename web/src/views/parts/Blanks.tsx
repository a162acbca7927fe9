/** The wording of a template, with each blank as a marked word. */
import { splitAtBlanks } from "../../client/alerts/plans.ts";
import "./blanks.css";

/** With `only`, other words keep their braces, because they would be sent like that. */
export function Blanks({ of, only }: { of: string; only?: readonly string[] }) {
    return [...splitAtBlanks(of).entries()].map(([at, part]) => {
        if (at % 2 === 0) return part;
        if (only && !only.includes(part)) return `{${part}}`;

        return (
            <mark key={at} className="blank">
                {part}
            </mark>
        );
    });
}
