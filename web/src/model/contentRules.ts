/** Decides which of the organisation's rules a message meets (docs/reference/content-rules.md). Pure. */
import {
    type Detector,
    findAhvNumber,
    findCardNumber,
    findIban,
    formatDetector,
    tokenise,
    type Tokens,
    wordDetector,
} from "./contentDetectors.ts";

export type RuleAction = "warn" | "ask_reason" | "block";

/** `ContentRule` of the compliance API. */
export interface Rule {
    name: string;
    detector: "card_number" | "iban" | "ahv_number" | "number_format" | "words" | "forwarding";
    terms?: string[];
    /** Null: all classes. */
    classes?: string[] | null;
    without_class: boolean;
    only_with_outsiders?: boolean;
    action: RuleAction;
    advice?: string;
}

export interface RoomFacts {
    class_id?: string | null;
    has_outsiders: boolean;
}

/** `ContentRuleSet` of the compliance API. */
export interface RuleSet {
    rules: { rule_id: string; rule: Rule }[];
    rooms: Record<string, RoomFacts>;
    stricter_classes: Record<string, string[]>;
}

/** A text of a message, or the name or content of one of its files. */
export interface Part {
    tokens: Tokens;
    file?: string;
}

export interface Match {
    /** It stays on this device. */
    text: string;
    file?: string;
}

export interface Finding {
    ruleId: string;
    rule: Rule;
    /** Null for a rule about forwarding. */
    match: Match | null;
    /** The rooms for which the rule applies. */
    rooms: string[];
}

/** Links encode spaces and accents. */
function decodedLinks(text: string): string[] {
    const links = (text.match(/https?:\/\/\S+/gi) ?? []).filter((link) => /[%+]/.test(link));
    return links.map((link) => new URLSearchParams(`link=${link.replaceAll("&", "%26")}`).get("link") ?? "");
}

export function partOf(text: string, file?: string): Part {
    return { tokens: tokenise([text, ...decodedLinks(text)].join("\n")), file };
}

const detectors = new WeakMap<Rule, Detector>();

function createDetector({ detector, terms = [] }: Rule): Detector {
    switch (detector) {
        case "card_number":
            return findCardNumber;
        case "iban":
            return findIban;
        case "ahv_number":
            return findAhvNumber;
        case "number_format":
            return formatDetector(terms);
        case "words":
            return wordDetector(terms);
        case "forwarding":
            return () => null;
        default:
            // A page that is older than the server must not skip a rule.
            throw new Error("unknown detector");
    }
}

/** The first match of a rule, wherever the rule applies. */
export function matchOf(rule: Rule, parts: readonly Part[]): Match | null {
    const detect = detectors.get(rule) ?? createDetector(rule);
    detectors.set(rule, detect);
    for (const { tokens, file } of parts) {
        const text = detect(tokens);
        if (text !== null) return { text, file };
    }
    return null;
}

export const matchesAnyRule = ({ rules }: RuleSet, parts: readonly Part[]): boolean =>
    rules.some(({ rule }) => matchOf(rule, parts) !== null);

/** Every rule applies in a room about which nothing is known. */
function appliesIn(rule: Rule, room: RoomFacts | undefined): boolean {
    if (!room) return true;
    return room.class_id ? (rule.classes?.includes(room.class_id) ?? true) : rule.without_class;
}

function protectsAsMuch({ stricter_classes }: RuleSet, source: RoomFacts | undefined, target: RoomFacts): boolean {
    if (!source) return false;
    if (!source.class_id || source.class_id === target.class_id) return true;
    return stricter_classes[source.class_id]?.includes(target.class_id ?? "") ?? false;
}

const ACTIONS: readonly RuleAction[] = ["block", "ask_reason", "warn"];

/** The rules that a message to the rooms `to` meets, the strictest first. `from`: the room from which it is forwarded. */
export function findingsOf(set: RuleSet, parts: readonly Part[], to: readonly string[], from?: string): Finding[] {
    const concerns = (rule: Rule, roomId: string): boolean => {
        const target = set.rooms[roomId];
        if (rule.only_with_outsiders && target?.has_outsiders === false) return false;
        if (rule.detector !== "forwarding") return appliesIn(rule, target);
        if (!from || from === roomId || !appliesIn(rule, set.rooms[from])) return false;
        return !target || target.has_outsiders || !protectsAsMuch(set, set.rooms[from], target);
    };
    const findings: Finding[] = [];
    for (const { rule_id: ruleId, rule } of set.rules) {
        const rooms = to.filter((roomId) => concerns(rule, roomId));
        const match = rooms.length > 0 ? matchOf(rule, parts) : null;
        if (match || (rooms.length > 0 && rule.detector === "forwarding"))
            findings.push({ ruleId, rule, match, rooms });
    }
    return findings.sort((one, other) => ACTIONS.indexOf(one.rule.action) - ACTIONS.indexOf(other.rule.action));
}

/** The server stores a reason, so it must not contain what any rule looks for, nor a match with other separators. */
export function revealsMatch(set: RuleSet, findings: readonly Finding[], reason: string): boolean {
    const digitsOf = (text: string): string =>
        tokenise(text)
            .map((token) => token.text.replace(/\D/g, ""))
            .join("");
    const repeats = ({ rule, match }: Finding): boolean =>
        match !== null && rule.detector !== "words" && digitsOf(reason).includes(digitsOf(match.text));
    return matchesAnyRule(set, [partOf(reason)]) || findings.some(repeats);
}

/** The fields of a message that people do not write: addresses, keys, ids and measurements. */
const TECHNICAL_FIELD = /^(url|file|info|id|kind|msgtype|format|geo_uri|uri|mimetype|m\.mentions)$|image|\.file$/;
const DEPTH_MAX = 8;

/** The texts in the content of an event, whatever its type is. */
export function textsOf(value: unknown, depth = 0): string[] {
    if (typeof value === "string") return [value];
    if (typeof value !== "object" || value === null || depth > DEPTH_MAX) return [];
    return Object.entries(value).flatMap(([field, inner]) => {
        if (field === "formatted_body" && typeof inner === "string")
            return [inner.replace(/<[^<>]*>/g, " "), ...(inner.match(/href="[^"]*/g) ?? [])];
        return TECHNICAL_FIELD.test(field) ? [] : textsOf(inner, depth + 1);
    });
}

/** Only this much of a text file is checked. */
export const FILE_BYTES_MAX = 1 << 20;

/** The text in the first bytes of a file, or null if it is not a text file. Names and types of files are unreliable. */
export function textOfFile(bytes: Uint8Array): string | null {
    if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder("utf-16le").decode(bytes);
    if (bytes[0] === 0xfe && bytes[1] === 0xff) return new TextDecoder("utf-16be").decode(bytes);
    if (bytes.includes(0)) return null;
    let text: string;
    try {
        // The last character can be incomplete.
        text = new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: true });
    } catch {
        text = new TextDecoder("windows-1252").decode(bytes);
    }
    return text.startsWith("%PDF") ? null : text;
}
