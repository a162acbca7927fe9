/**
 * Previews of links in messages (MSC4095). The sender's client adds them to the message, so that readers do not request
 * anything from the linked website. Pure.
 */
import type { FileOwner } from "./fileOwner.ts";
import { cleanName } from "./names.ts";
import { linksIn } from "./permalink.ts";

type Content = Record<string, unknown>;

export const LINK_PREVIEWS = "com.beeper.linkpreviews";
/** The name after the proposal has been accepted. */
const STABLE = "m.url_previews";
/** The keys of an encrypted image. */
export const ENCRYPTED_IMAGE = "beeper:image:encryption";

export interface LinkPreview {
    /** The link as it is in the text. */
    url: string;
    /** The website to which the link leads, from the link itself. */
    host: string;
    title: string;
    description: string;
    image: { url: string; encrypted: Content | null; owner?: FileOwner } | null;
}

const PREVIEWS_MAX = 3;
const TITLE_MAX = 200;
const DESCRIPTION_MAX = 400;

const record = (value: unknown): Content | null =>
    typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Content) : null;
const line = (value: unknown, max: number): string => (typeof value === "string" ? cleanName(value, "", max) : "");

/** The first link to a website, for which a preview is created. Links that open in this client are skipped. */
export function firstWebLink(text: string, isInternal: (href: string) => boolean = () => false): string | null {
    return linksIn(text).find((one) => webHost(one.text) !== null && !isInternal(one.href))?.text ?? null;
}

function webHost(url: string): string | null {
    if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) return null;
    return new URL(url).host.replace(/^www\./, "");
}

/** Reads the previews of a message. Those for links that are not in its text are ignored. */
export function parseLinkPreviews(content: Content, body: string): LinkPreview[] {
    const all = content[LINK_PREVIEWS] ?? content[STABLE];
    if (!Array.isArray(all)) return [];
    return all.slice(0, PREVIEWS_MAX).flatMap((one) => {
        const preview = record(one);
        return (preview && parseLinkPreview(preview, body)) ?? [];
    });
}

export function parseLinkPreview(preview: Content, body: string): LinkPreview | null {
    const url = preview.matched_url ?? preview["matrix:matched_url"] ?? preview["og:url"];
    const host = typeof url === "string" && body.includes(url) ? webHost(url) : null;
    if (typeof url !== "string" || host === null) return null;
    const title = line(preview["og:title"], TITLE_MAX);
    const description = line(preview["og:description"], DESCRIPTION_MAX);
    const image = imageOf(preview);
    return title || description || image ? { url, host, title, description, image } : null;
}

function imageOf(preview: Content): LinkPreview["image"] {
    const encrypted = record(preview[ENCRYPTED_IMAGE]);
    const url = encrypted?.url ?? preview["og:image"];
    return typeof url === "string" && url.startsWith("mxc://") ? { url, encrypted } : null;
}

/** The previews of a message that is edited to this text. */
export function remainingPreviews(old: Content, text: string): Content {
    const all = old[LINK_PREVIEWS];
    if (!Array.isArray(all)) return {};
    const isLinked = (one: unknown): boolean => {
        const url = record(one)?.matched_url;
        return typeof url === "string" && text.includes(url);
    };
    return { [LINK_PREVIEWS]: all.filter(isLinked) };
}
