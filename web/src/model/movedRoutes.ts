/** Pages that have moved. Bookmarks, old messages and installed desktop programs still use their addresses. */
import { parseRoute, type Route } from "./route.ts";

const REACH = "/settings/notifications";

const MOVED: Readonly<Record<string, string>> = {
    "alerts/roles": "/admin/alert-roles",
    "alerts/channels": "/admin/channels",
    "alerts/phone-system": "/admin/phone-system",
    "alerts/places": "/admin/places",
    "alerts/integrations": "/admin/integrations",
    "alerts/drills": "/admin/drills",
    "records/roles": "/admin/record-roles",
    "alerts/contact": REACH,
    "alerts/computers": REACH,
    "settings/ring": REACH,
    "settings/phone": `${REACH}/phone`,
};

/** Where a page is now, with the same item. Null if it has not moved. */
export function movedRoute(route: Route): Route | null {
    const { page, section, item } = route as { page: string; section?: string; item?: string };
    const path = MOVED[`${page}/${section}`];

    return path ? parseRoute(`${path}/${encodeURIComponent(item ?? "")}`) : null;
}
