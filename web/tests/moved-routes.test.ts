import { expect, test } from "vitest";
import { movedRoute } from "../src/model/movedRoutes.ts";
import { formatRoute, parseRoute } from "../src/model/route.ts";

test.each([
    ["/alerts/roles", "/admin/alert-roles"],
    ["/alerts/channels", "/admin/channels"],
    ["/alerts/phone-system", "/admin/phone-system"],
    ["/alerts/places", "/admin/places"],
    ["/alerts/integrations/", "/admin/integrations"],
    ["/alerts/drills", "/admin/drills"],
    ["/records/roles", "/admin/record-roles"],
    ["/alerts/contact", "/settings/notifications"],
    ["/alerts/computers", "/settings/notifications"],
    ["/alerts/computers/2bb80dPC%2F4B%20%25", "/settings/notifications/2bb80dPC%2F4B%20%25"],
    ["/settings/ring", "/settings/notifications"],
    ["/settings/phone", "/settings/notifications/phone"],
])("%s leads to %s in one step", (old, current) => {
    const moved = movedRoute(parseRoute(old))!;

    expect(formatRoute(moved)).toBe(current);
    expect(movedRoute(moved)).toBeNull();
});

test.each(["/", "/alerts", "/alerts/board/7", "/alerts/warnings", "/approvals/officers", "/people/roles"])(
    "%s has not moved",
    (path) => expect(movedRoute(parseRoute(path))).toBeNull(),
);
