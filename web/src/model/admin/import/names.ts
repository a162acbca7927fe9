/** Names as lists write them, and the usernames that follow from them. */
import { isHonorific, PARTICLE, SUFFIX, usernameWords } from "../usernames.ts";

/** For comparing names: without case and accents. */
export function foldName(name: string): string {
    return name.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase().replaceAll("ß", "ss");
}

export interface NameCells {
    name: string;
    surnameFirst: string;
    firstName: string;
    lastName: string;
}

export interface Name {
    /** With the first name first. */
    shown: string;
    /** Without degrees and remarks in brackets. */
    bare: string;
}

export function readName({ name, surnameFirst, firstName, lastName }: NameCells): Name {
    const whole = name ? wholeName(name, false) : wholeName(surnameFirst, true);
    if (!firstName || !lastName) return whole.shown ? whole : wholeName(firstName || lastName, false);
    // Directories have display names such as "Meier Anna" and "ameier".
    if (whole.bare.endsWith(` ${lastName}`)) return whole;
    // A column "Name" next to one part of the name can also contain both.
    const contains = (all: string, part: string): boolean =>
        all !== part && ` ${all.replace(",", "")} `.includes(` ${part} `);
    if (contains(lastName, firstName)) return wholeName(lastName, lastName.endsWith(firstName));
    if (contains(firstName, lastName)) return wholeName(firstName, firstName.startsWith(lastName));
    const shown = `${firstName} ${lastName}`;
    return { shown, bare: shown };
}

function wholeName(text: string, isSurnameFirst: boolean): Name {
    const remark = / ?[([][^()[\]]*[)\]]$/.exec(text)?.[0] ?? "";
    const parts = text.slice(0, text.length - remark.length).split(/ ?, ?/);
    const isDegree = (part: string, at: number): boolean =>
        at > 0 && (at > 1 || parts[0]!.includes(" ")) && (SUFFIX.test(part.replaceAll(".", "")) || isHonorific(part));
    const names = parts.filter((part, at) => part && !isDegree(part, at));
    if (names.length === 0 || names.length > 2) return { shown: text, bare: text };
    const bare = names.length === 2 ? `${names[1]} ${names[0]}` : reorder(names[0]!, isSurnameFirst);
    return { shown: [bare, ...parts.filter(isDegree)].join(", ") + remark, bare };
}

/** Moves a surname to the end. If it is not clear where the surname ends, the name stays as it is written. */
function reorder(name: string, isSurnameFirst: boolean): string {
    if (!isSurnameFirst) return name;
    const words = name.split(" ");
    const capitals = words.findIndex((word) => word !== word.toUpperCase());
    const particles = words.findIndex((word) => !PARTICLE.test(word));
    const length =
        capitals > 0 ? capitals : words.length === 2 ? 1 : particles === words.length - 2 ? particles + 1 : 0;
    return [...words.slice(length), ...words.slice(0, length)].join(" ");
}

/** "anna.meier": common in e-mail addresses, and free if too many people have "a.meier". */
export function longUsername(name: string): string {
    const words = usernameWords(name);
    return words.join(".").slice(0, 100) || hashedUsername(name);
}

/** For a name without Latin letters. */
export function hashedUsername(name: string): string {
    const hash = [...name].reduce((sum, letter) => (31 * sum + letter.codePointAt(0)!) % 999_983, 0);
    return `person.${hash}`;
}
