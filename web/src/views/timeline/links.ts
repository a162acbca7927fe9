/** Opens links to rooms, users and messages within the client. */
import type { MouseEvent, SyntheticEvent } from "react";
import { parseMatrixLink, matrixLinkPath, viaIn, type MatrixLink } from "../../model/permalink.ts";
import { formatRoute, parseRoute } from "../../model/route.ts";
import type { RoomList } from "../../client/rooms/roomList.ts";
import { showPerson } from "../people/personStore.ts";
import { router } from "../router.ts";
import { currentContinuity } from "../state/connection.ts";

/** The origins of this client: every node delivers it. */
function origins(): string[] {
    const nodes = currentContinuity.getSnapshot()?.addresses.getSnapshot() ?? [];
    return [location.origin, ...nodes.flatMap(({ url }) => (URL.canParse(url) ? [new URL(url).origin] : []))];
}

export function matrixLinkIn(href: string): MatrixLink | null {
    return parseMatrixLink(href, origins());
}

/** The path of a link to the approvals or alerts of this client. */
function ownPath(href: string): string | null {
    const url = URL.canParse(href) ? new URL(href) : null;
    const route = url && origins().includes(url.origin) ? parseRoute(url.pathname) : null;
    return route?.page === "approvals" || route?.page === "alerts" ? formatRoute(route) : null;
}

/** The attributes of a link. Internal ones use addresses of this client, so that they also work in another tab. */
export function linkAttributes(href: string): Record<string, string | undefined> {
    const path = ownPath(href);
    if (path) return { href: path, "data-path": path };
    const inside = matrixLinkIn(href);
    if (!inside) return { href, target: "_blank", rel: "noreferrer noopener nofollow" };
    return {
        href: matrixLinkPath(inside),
        "data-person": inside.person,
        "data-room": inside.room,
        "data-event": inside.event,
    };
}

/** Reveals a spoiler. Returns true if there was one. */
export function revealSpoiler(event: SyntheticEvent<HTMLElement>): boolean {
    const cover = (event.target as HTMLElement).closest(".spoiler[role]");
    if (!cover) return false;
    for (const name of ["role", "tabindex", "aria-label"]) cover.removeAttribute(name);
    event.preventDefault();
    return true;
}

export function followLink(event: MouseEvent<HTMLElement>, roomId: string, rooms: RoomList): void {
    const anchor = (event.target as HTMLElement).closest("a");
    const { person, room, event: message, path } = anchor?.dataset ?? {};
    if (event.metaKey || event.ctrlKey || event.shiftKey) return;
    const via = viaIn(anchor?.search ?? "");
    if (person) showPerson(person, roomId);
    else if (room) router.go({ page: "chats", room: rooms.byIdOrAlias(room)?.id ?? room, event: message, via });
    else if (path) router.go(parseRoute(path));
    else return;
    event.preventDefault();
}
