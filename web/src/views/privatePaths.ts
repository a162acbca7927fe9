/**
 * The browser's history outlasts a session, and a page cannot delete it. So on a shared computer, a random placeholder
 * stands for each user id and room alias in the address. What it stands for is stored with the window's key, and ends with it.
 */
import { isSharedComputer } from "../client/session/sharedComputer.ts";
import { logFailure } from "../model/failureLog.ts";

const STORAGE_KEY = "alphorn.path-names";
/** More than the entries that browsers keep for a tab. */
const NAMES_MAX = 200;
const NAME = /(?<=\/)(@|%40|%23)[^/]*/g;
/** A placeholder, and the path after it. */
const PLACEHOLDER = /\/(~[\da-f-]{36})(\/.*)?$/;

function readPlaceholders(): Map<string, string> {
    try {
        return new Map(JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? "[]"));
    } catch (error) {
        logFailure("privatePaths", error);
        return new Map();
    }
}

/** By name, the one that was used last at the end. */
const placeholders = readPlaceholders();

function placeholderOf(name: string): string {
    const placeholder = placeholders.get(name) ?? `~${crypto.randomUUID()}`;
    placeholders.delete(name);
    placeholders.set(name, placeholder);
    if (placeholders.size > NAMES_MAX) placeholders.delete(placeholders.keys().next().value!);

    try {
        sessionStorage.setItem(STORAGE_KEY, JSON.stringify([...placeholders]));
    } catch (error) {
        // A reload then opens the page above.
        logFailure("privatePaths", error);
    }
    return placeholder;
}

/** The path for the address bar. */
export function concealPath(path: string): string {
    return isSharedComputer() ? path.replace(NAME, placeholderOf) : path;
}

/** The path that an address stands for. It ends before a placeholder of another session. */
export function revealPath(path: string): string {
    return path.replace(PLACEHOLDER, (_, placeholder: string, rest = "") => {
        const [name] = [...placeholders].find(([, known]) => known === placeholder) ?? [];
        return name ? `/${name}${revealPath(rest)}` : "";
    });
}
