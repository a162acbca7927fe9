// @vitest-environment jsdom
// What the browser's history keeps of a session on a shared computer.
import { act } from "react";
import { beforeEach, expect, test, vi } from "vitest";
import { rememberShared } from "../src/client/session/sharedComputer.ts";
import { deleteWindowKey } from "../src/client/session/windowKey.ts";
import type { Route } from "../src/model/route.ts";
import { WritableStore } from "../src/model/store.ts";
import { router } from "../src/views/router.ts";
import { Title } from "../src/views/shell/Title.tsx";
import { render } from "./render.tsx";

vi.stubGlobal("matchMedia", () => ({ matches: false }));

const NAMING: Route[] = [
    { page: "people", user: "@kowalczyk:x" },
    { page: "chats", room: "#kowalczyk:x", panel: "details" },
    { page: "chats", view: "space", space: "#kowalczyk:x" },
    { page: "admin", section: "people", item: "@kowalczyk:x" },
];

const entry = (): string => JSON.stringify([location.href, history.state, document.title]).toLowerCase();

async function routeAfterReload(): Promise<Route> {
    vi.resetModules();
    return (await import("../src/views/router.ts")).router.getSnapshot();
}

function showTitle(shared: boolean) {
    const rooms = Object.assign(new WritableStore([]), { find: () => ({ name: "Kowalczyk" }) });
    return render(<Title />, { session: { shared }, rooms });
}

beforeEach(() => {
    rememberShared(true);
    history.pushState(null, "", "/");
});

test.each(NAMING)("no entry names a person or chat, and Back still works: %o", async (route) => {
    await showTitle(true);
    await act(async () => router.go(route));
    expect(entry()).not.toContain("kowalczyk");

    await act(async () => router.go({ page: "help" }));
    expect(entry()).not.toContain("kowalczyk");

    await act(async () => {
        history.back();
        await new Promise((resolve) => addEventListener("popstate", resolve, { once: true }));
    });
    expect(router.getSnapshot()).toEqual(route);
});

test("an address that was open before the sign-in is concealed", async () => {
    history.replaceState(null, "", "/people/@kowalczyk:x");
    await showTitle(true);

    expect(entry()).not.toContain("kowalczyk");
});

test("an own computer has names in its addresses and titles", async () => {
    rememberShared(false);
    router.go({ page: "chats", room: "#ward:x" });
    await showTitle(false);

    expect([location.pathname, document.title]).toEqual(["/chats/%23ward%3Ax", "Kowalczyk · Alphorn"]);
});

test("a placeholder survives a reload, and means nothing after the sign-out", async () => {
    router.go(NAMING[1]!);
    expect(await routeAfterReload()).toEqual(NAMING[1]);

    deleteWindowKey();
    expect(await routeAfterReload()).toEqual({ page: "chats" });
    expect(JSON.stringify(sessionStorage)).not.toContain("kowalczyk");
});
