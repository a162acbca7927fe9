// Comments use the words of ARCHITECTURE.md's glossary, and plain English. These words were replaced once.
import { sources } from "./sources.mjs";

/** A retired word, and what to write instead. */
const IN_COMMENTS = [
    [/\banew\b/i, "again, or rebuild"],
    [/\bbeside\b/i, "next to, or in addition to"],
    [/\bfor ever\b/i, "permanently"],
    [/\bgives?\b/i, "returns, or contains"],
    [/\bheard\b/i, "received"],
    [/\bmend(s|ed)?\b/i, "fix, or correct"],
    [/\bmoods?\b/i, "status"],
    [/\bnothing:/i, "None, or null"],
    [/\bpilot\b/i, "node selector"],
    [/\bso many\b/i, "at most N"],
    [/\btaste\b/i, "preferences"],
    [/\b(is|are|was|been) told\b/i, "is notified"],
    [/\bupto\b/i, "up to"],
    [/\bwhat (came|becomes) of\b/i, "the result"],
    [/\bwhoever\b/i, "the user who"],
    [/\bwish(es)?\b/i, "command, or request"],
];
/** Names are nouns or verbs; these say neither what a value is nor what a function does. */
const IN_NAMES = ["anew", "kept", "mood", "pilot", "said", "taste", "told", "wish"];

export function checkWords() {
    const found = [];
    const files = ["src", "tests", "e2e", "scripts", "build"].flatMap((folder) => sources(folder));
    for (const { path, text } of files) {
        if (!/\.(tsx?|mjs|css)$/.test(path) || /\.gen\.ts$/.test(path) || path.endsWith("/checks/words.mjs")) continue;
        for (const [comment] of text.matchAll(/\/\*[\s\S]*?\*\/|(?<=^|\s)\/\/.*/gm)) {
            for (const [word, better] of IN_COMMENTS) {
                const [used] = word.exec(comment) ?? [];
                if (used) found.push(`${path}: "${used}" in a comment; write ${better}`);
            }
        }
        if (/^src\/.*\.tsx?$/.test(path))
            found.push(...namesIn(text).map((name) => `${path}: ${name} is not a clear name`));
    }
    return found;
}

/** Identifiers with a retired word, without comments, texts, and the snake_case names of APIs. */
function namesIn(text) {
    const code = text.replace(/\/\*[\s\S]*?\*\/|(?<=^|\s)\/\/.*|"(?:[^"\\\n]|\\.)*"|`[^`]*`/gm, "");
    const names = new Set(code.match(/[A-Za-z$][\w$]*/g));
    const parts = (name) => name.split(/(?=[A-Z])/).map((part) => part.toLowerCase());
    return [...names].filter((name) => !name.includes("_") && parts(name).some((part) => IN_NAMES.includes(part)));
}
