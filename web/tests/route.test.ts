import { expect, test } from "vitest";
import { CLIENT_PATHS, formatRoute, parseRoute, type Route } from "../src/model/route.ts";

const ROUTES: Route[] = [
    { page: "chats" },
    { page: "chats", room: "!abc/def:example.org" },
    { page: "chats", room: "!a:b", panel: "details" },
    { page: "chats", room: "!a:b", panel: "thread", thread: "$x/y" },
    { page: "chats", room: "!a:b", panel: "thread", thread: "$x", event: "$y" },
    { page: "chats", room: "!a:b", event: "$x" },
    { page: "chats", room: "!a:b", panel: "search", event: "$x" },
    { page: "chats", view: "explore" },
    { page: "chats", view: "search" },
    { page: "chats", view: "space", space: "!a:b/c" },
    { page: "settings", section: "devices" },
    { page: "admin", section: "people", item: "@a:b" },
    { page: "invite", token: "abc" },
];

test.each(ROUTES)("%o can be parsed from its path", (route) => {
    const path = formatRoute(route);
    expect(parseRoute(path)).toEqual(route);
    expect(path === "/" || CLIENT_PATHS.includes(path.split("/")[1]!)).toBe(true);
});

test("an invalid path opens the room list", () => {
    expect(parseRoute("/chats/%E0%A4%A")).toEqual({ page: "chats" });
    expect(parseRoute("/nonsense")).toEqual({ page: "unknown" });
});
