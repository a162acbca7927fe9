/** Server names: the part of user ids after the colon. */

/** Normalises what a person types: without spaces, and without the scheme and path of a pasted URL. */
export function serverNameOf(typed: string): string {
    const [name = ""] = typed
        .trim()
        .toLowerCase()
        .replace(/^https?:\/\//, "")
        .split(/[/?#]/);
    return name;
}

/** Whether Matrix allows this name: a host, with or without a port. */
export function isServerName(name: string): boolean {
    return /^([a-z0-9.-]{1,255}|\[[0-9a-f:.]{2,45}\])(:\d{1,5})?$/.test(name);
}

/** Whether other servers could find a server with this name. */
export function isDomain(name: string): boolean {
    return /^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])$/.test(name);
}

/** Whether a URL only works on the machine itself. */
export function isLocalUrl(url: string): boolean {
    try {
        const { hostname } = new URL(url);
        return /^(localhost|127\..*|\[::1\]|0\.0\.0\.0)$/.test(hostname);
    } catch {
        return false;
    }
}

/** A URL with a scheme and a host, without a trailing slash. Null if the text is none. */
export function baseUrlOf(typed: string): string | null {
    const text = typed.trim();
    try {
        const url = new URL(/^[a-z]+:\/\//i.test(text) ? text : `https://${text}`);
        if (url.protocol !== "https:" && url.protocol !== "http:") return null;
        return url.search === "" && url.hash === "" && url.username === "" ? url.href.replace(/\/+$/, "") : null;
    } catch {
        return null;
    }
}
