/** A step of a tour, as its guide has written it. Pure. */
import { parseRoute, type Route } from "./route.ts";

export interface TourStep {
    id: string;
    isDone: boolean;
    title: string;
    text: string;
    /** The last step has none. */
    button: string | null;
}

export type Piece =
    | { kind: "plain" | "bold"; text: string }
    | { kind: "label"; key: string }
    | { kind: "link"; text: string; to: Route };

/** `{area.name}`, `*bold*`, `[text](/path)`, or what lies between them. */
const PIECE = /\{(\w+\.\w+)\}|\*([^*]+)\*|\[([^[\]]+)\]\((\/[^()\s]*)\)|.[^{*[]*/gs;

const fieldsOf = (value: unknown): Record<string, unknown> => Object(value);

/** Falls back on English. Returns null if the content is no step. */
export function parseTourStep(content: unknown, language: string): TourStep | null {
    const { step, is_done, texts } = fieldsOf(content);
    const { title, text, button } = fieldsOf(fieldsOf(texts)[language] ?? fieldsOf(texts).en);
    if (typeof step !== "string" || typeof title !== "string" || typeof text !== "string") return null;

    return { id: step, isDone: is_done === true, title, text, button: typeof button === "string" ? button : null };
}

/** Links lead only to pages of this client. */
export function piecesOf(source: string): Piece[] {
    return [...source.matchAll(PIECE)].map(([all, key, bold, text, path]): Piece => {
        if (key) return { kind: "label", key };
        if (bold) return { kind: "bold", text: bold };
        return text && path ? { kind: "link", text, to: parseRoute(path) } : { kind: "plain", text: all };
    });
}

/** The fixed beginning of a label such as "Not reached: {count}". */
export function withoutGaps(label: string): string {
    return label.replace(/\s*:?\s*\{.*/s, "");
}
