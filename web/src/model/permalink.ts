/**
 * Links to users, rooms and messages: `matrix.to` links, `matrix:` URIs (Client-Server API and Appendices, "Matrix URI
 * scheme"), addresses of this client, and plain `#room:server` and `@person:server`. The client opens them without
 * requests to other servers. Pure.
 */
import { formatRoute, parseRoute, type Route } from "./route.ts";

export interface MatrixLink {
    person?: string;
    room?: string;
    event?: string;
    /** Servers through which the room can be joined. */
    via?: string[];
}

const LENGTH_MAX = 2000;
const VIA_MAX = 3;
const PERSON = /^@[^\s:]+:\S+$/;
// In newer room versions, room ids do not contain a server name.
const ROOM = /^(![^\s]+|#[^\s:]+:\S+)$/;

function decoded(text: string | undefined): string {
    try {
        return decodeURIComponent(text ?? "");
    } catch {
        return "";
    }
}

function matrixLink(id: string, event: string): MatrixLink | null {
    if (PERSON.test(id)) return { person: id };
    if (ROOM.test(id)) return event.startsWith("$") ? { room: id, event } : { room: id };
    return null;
}

const SIGIL: Record<string, string> = { u: "@", user: "@", r: "#", room: "#", roomid: "!" };

/** For example `matrix:r/ward:example.org`, `matrix:u/anna:example.org`, `matrix:roomid/abc/e/xyz`. */
function parseMatrixUri(href: string): MatrixLink | null {
    const [kind = "", id, e, event] = href.slice("matrix:".length).split(/[?#]/, 1)[0]!.split("/");
    const sigil = SIGIL[kind.toLowerCase()];
    const of = decoded(id);
    if (!sigil || of === "") return null;
    return matrixLink(sigil + of, (e === "e" || e === "event") && event ? `$${decoded(event)}` : "");
}

/** An address of this client on any node. */
function parseClientUrl(href: string, own: readonly string[]): MatrixLink | null {
    let url: URL;
    try {
        url = new URL(href);
    } catch {
        return null;
    }
    if (!own.includes(url.origin)) return null;
    const route = parseRoute(url.pathname);
    if (route.page === "people" && route.user) return matrixLink(route.user, "");
    return route.page === "chats" && route.room ? matrixLink(route.room, route.event ?? "") : null;
}

/** The servers in the query of a link. */
export function viaIn(href: string): string[] {
    const names = new URLSearchParams(/\?([^#]*)/.exec(href)?.[1]).getAll("via");
    return names.filter((name) => /^[\w.:[\]-]{1,255}$/.test(name)).slice(0, VIA_MAX);
}

/** Parses a link. `own`: the origins of this client. */
export function parseMatrixLink(href: string, own: readonly string[] = []): MatrixLink | null {
    if (href.length > LENGTH_MAX) return null;
    const [link, via] = [parseTarget(href, own), viaIn(href)];
    return link?.room && via.length > 0 ? { ...link, via } : link;
}

function parseTarget(href: string, own: readonly string[]): MatrixLink | null {
    if (/^matrix:/i.test(href)) return parseMatrixUri(href);
    const found = /^https:\/\/matrix\.to\/#\/([^?/]+)(?:\/([^?/]+))?(?:\?.*)?$/i.exec(href);
    return found ? matrixLink(decoded(found[1]), decoded(found[2])) : parseClientUrl(href, own);
}

export function matrixLinkRoute({ person, room, event, via }: MatrixLink): Route {
    return person ? { page: "people", user: person } : { page: "chats", room, event, via };
}

/** The path of this client for a link, which also works in another tab. */
export function matrixLinkPath(to: MatrixLink): string {
    const query = to.via ? `?${new URLSearchParams(to.via.map((server) => ["via", server]))}` : "";
    return formatRoute(matrixLinkRoute(to)) + query;
}

export interface FoundLink {
    from: number;
    to: number;
    /** The link as it is in the text. */
    text: string;
    href: string;
}

const LINKS_MAX = 200;
// Server names contain a dot, or are "localhost": "#3:ok" and "@12:30" are not links.
const LINK =
    /(^|[\s("'\u00ab\u201c>])((?:https?:\/\/|matrix:(?:u|r|roomid)\/)[^\s<>"'`\u00bb\u201d]+|[#@][^\s:#@<>"'()]{1,200}:(?:localhost|(?:[a-z0-9-]{1,63}\.){1,10}[a-z0-9-]{1,63})(?::\d{1,5})?)/giu;

/** All links in a text, in order. */
export function linksIn(text: string): FoundLink[] {
    const found: FoundLink[] = [];
    for (const one of text.matchAll(LINK)) {
        const [, before = "", all = ""] = one;
        // Punctuation at the end belongs to the sentence.
        const link = all.replace(/[.,;:!?)\]}]+$/, "");
        const from = one.index + before.length;
        const address = /^[#@]/.test(link);
        if (address && !(PERSON.test(link) || ROOM.test(link))) continue;
        found.push({
            from,
            to: from + link.length,
            text: link,
            href: address ? `https://matrix.to/#/${encodeURIComponent(link)}` : link,
        });
        if (found.length >= LINKS_MAX) break;
    }
    return found;
}
