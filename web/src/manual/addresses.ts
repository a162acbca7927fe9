/**
 * Addresses in the manual: what follows `/manual.html#`. Pure.
 *
 * A page has the address `/FOLDER/PAGE`, and a section `/FOLDER/PAGE/ANCHOR`. Bookmarks and the server's findings also
 * use the form `PAGE/ANCHOR` of a manual without folders. The leading slash tells them apart: `alerts/rotas` is a
 * section of the redirect page `alerts.md`, and `/alerts/rotas` is a page in the folder `alerts`.
 */
import type { Manual, Redirect, Target } from "./types.ts";

/** Ends a circle of redirects. */
const REDIRECTS_MAX = 5;

export function formatAddress({ page, anchor }: Target): string {
    return anchor ? `/${page}/${anchor}` : `/${page}`;
}

/** An anchor that a redirect page does not list is passed on unchanged. */
export function followRedirects(redirects: readonly Redirect[], from: Target, remaining = REDIRECTS_MAX): Target {
    const redirect = redirects.find(({ name }) => name === from.page);
    if (!redirect || remaining === 0) return from;

    const section = redirect.sections.find(({ anchor }) => anchor === from.anchor);
    const next = section?.target ?? { page: redirect.target.page, anchor: from.anchor || redirect.target.anchor };
    return followRedirects(redirects, next, remaining - 1);
}

/** Returns undefined if the manual has no such page. */
export function resolveAddress({ pages, redirects }: Manual, address: string): Target | undefined {
    const parts = address.split("/").filter(Boolean);
    const asPage: Target = { page: parts.join("/"), anchor: "" };
    const asFolder: Target = { page: [...parts, "index"].join("/"), anchor: "" };
    const asSection: Target = { page: parts.slice(0, -1).join("/"), anchor: parts.at(-1) ?? "" };

    const isMovedSection = redirects.some(
        ({ name, sections }) => name === asSection.page && sections.some(({ anchor }) => anchor === asSection.anchor),
    );
    const oldReadings = isMovedSection ? [asSection] : [asPage, asFolder, asSection];
    const readings = address.startsWith("/") ? [asFolder, asPage, asSection] : oldReadings;

    return readings
        .map((reading) => followRedirects(redirects, reading))
        .find(({ page }) => pages.some(({ name }) => name === page));
}
