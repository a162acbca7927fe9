/** What tells people with the same name apart. Pure. */
import { foldCase } from "./folding.ts";
import { localpart } from "./names.ts";

export interface Namesake {
    id: string;
    name: string;
    /** Empty if it is unknown, or the person is not a colleague of this name. */
    department: string;
}

/** So many letters of a name show that a username was made from it. */
const STEM_LENGTH = 3;

function hasFittingUsername({ id, name }: Namesake): boolean {
    const username = foldCase(localpart(id));
    const words = foldCase(name).split(/[^\p{L}\p{N}]+/u);

    return words.some((word) => word.length >= STEM_LENGTH && username.includes(word.slice(0, STEM_LENGTH)));
}

/**
 * The department of `person`, or null if only the user id is safe. `looks` gives texts that look alike the same value.
 *
 * People can change their name and department, but not their username. So a user is shown with their id if their name
 * matches another person's username better than their own.
 */
export function distinguishingDepartment(
    person: Namesake,
    others: readonly Namesake[],
    looks: (text: string) => string,
): string | null {
    const { department } = person;
    if (looks(department) === "" || department.normalize("NFKC").includes("@")) return null;
    if (others.some((other) => looks(other.department) === looks(department))) return null;

    return hasFittingUsername(person) || !others.some(hasFittingUsername) ? department : null;
}
