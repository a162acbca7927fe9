/** The routes of the client. The server delivers the page for these paths, so both have to agree. */

export type SettingsSection = "profile" | "appearance" | "notifications" | "devices" | "security" | "about" | string;

export type Route =
    | {
          page: "chats";
          room?: string;
          panel?: "details" | "thread" | "search" | "pinned";
          thread?: string;
          event?: string;
          view?: "explore" | "search" | "saved" | "space";
          space?: string;
          /** Servers through which the room can be joined. They are not part of the path. */
          via?: readonly string[];
      }
    | { page: "alerts"; section?: string; item?: string }
    | { page: "approvals"; section?: string; item?: string }
    | { page: "records"; section?: string }
    | { page: "calls"; test?: true }
    | { page: "people"; user?: string }
    | { page: "settings"; section?: SettingsSection; item?: string }
    | { page: "admin"; section?: string; item?: string }
    | { page: "help"; topic?: string }
    | { page: "invite"; token: string }
    | { page: "unknown" };

export type Page = Route["page"];

/** The first path segments of the client. `crates/client/web` contains the same list. */
export const CLIENT_PATHS = [
    "chats",
    "alerts",
    "approvals",
    "calls",
    "people",
    "records",
    "settings",
    "admin",
    "help",
    "invite",
];

function decode(segment: string | undefined): string | undefined {
    if (!segment) return undefined;
    try {
        return decodeURIComponent(segment);
    } catch {
        return undefined;
    }
}

export function parseRoute(pathname: string): Route {
    const [place, first, second, third, fourth] = pathname.split("/").filter(Boolean);
    const one = decode(first);
    switch (place) {
        case undefined:
            return { page: "chats" };
        case "chats":
            return chatRoute(one, second, decode(third), decode(fourth));
        case "calls":
            return one === "test" ? { page: place, test: true } : { page: place };
        case "people":
            return one ? { page: place, user: one } : { page: place };
        case "records":
            return one ? { page: place, section: one } : { page: place };
        case "settings":
        case "alerts":
        case "approvals":
        case "admin":
            return { page: place, section: one, item: decode(second) };
        case "help":
            return one ? { page: place, topic: one } : { page: place };
        case "invite":
            return one ? { page: place, token: one } : { page: "unknown" };
        default:
            return { page: "unknown" };
    }
}

function chatRoute(
    room: string | undefined,
    what: string | undefined,
    which: string | undefined,
    reply?: string,
): Route {
    if (!room) return { page: "chats" };
    // Room ids begin with another character.
    if (room === "explore" || room === "search" || room === "saved") return { page: "chats", view: room };
    const space = room === "space" ? decode(what) : undefined;
    if (room === "space") return space ? { page: "chats", view: "space", space } : { page: "chats" };
    if (what === "search" && which) return { page: "chats", room, panel: "search", event: which };
    if (what === "details" || what === "search" || what === "pinned") return { page: "chats", room, panel: what };
    if (what === "thread" && which && reply)
        return { page: "chats", room, panel: "thread", thread: which, event: reply };
    if (what === "thread" && which) return { page: "chats", room, panel: "thread", thread: which };
    if (what === "event" && which) return { page: "chats", room, event: which };
    return { page: "chats", room };
}

export function formatRoute(route: Route): string {
    const path = (...segments: (string | undefined)[]): string =>
        `/${segments
            .filter((segment) => segment !== undefined && segment !== "")
            .map((s) => encodeURIComponent(s!))
            .join("/")}`;
    switch (route.page) {
        case "chats":
            if (route.view === "space") return path("chats", "space", route.space);
            if (route.view) return path("chats", route.view);
            if (!route.room) return "/";
            if (route.panel === "thread") return path("chats", route.room, "thread", route.thread, route.event);
            if (route.panel === "search") return path("chats", route.room, "search", route.event);
            if (route.panel) return path("chats", route.room, route.panel);
            if (route.event) return path("chats", route.room, "event", route.event);
            return path("chats", route.room);
        case "calls":
            return path("calls", route.test && "test");
        case "people":
            return path("people", route.user);
        case "records":
            return path(route.page, route.section);
        case "settings":
        case "alerts":
        case "approvals":
        case "admin":
            return path(route.page, route.section, route.item);
        case "help":
            return path("help", route.topic);
        case "invite":
            return path("invite", route.token);
        case "unknown":
            return "/";
    }
}
