/**
 * The service worker: opens the client without a server. It stores all files of a version or none, and answers from
 * this copy. A new version is stored in addition, and used after the next reload. Older versions remain while a page
 * uses them. Responses of the server's API are never stored here.
 *
 * The text of the manual is part of each version. Its pictures are added in browsers that have opened the manual or
 * the administration, and a version is complete without them.
 */

import {
    FILE_ENTRY,
    FILE_NAME_HEADER,
    SHARE_CACHE,
    SHARE_QUERY,
    sharedText,
    TEXT_ENTRY,
} from "../model/sharedContent.ts";
import type { Push } from "../model/push.ts";
import { formatRoute } from "../model/route.ts";
import { closeExpired } from "./messageNotification.ts";
import { receivePush } from "./push.ts";
import { cacheName, unusedVersions, isHashed, planFor, PREFIX, type Shell } from "./shell.ts";

declare const __SHELL__: Shell;
declare const self: ServiceWorkerGlobalScope;

const shell: Shell = __SHELL__;
/** How long open pages can take to answer which version they use. */
const ANSWER_MS = 2_000;
/** The minimum time between two comparisons with the server. */
const COMPARE_MS = 10 * 60 * 1000;
/** An empty entry, from which the next version learns that this browser stores the whole manual. */
const MANUAL_MARKER = "/manual-is-wanted";
/** How long a new version waits for the pictures of the manual. */
const MANUAL_WAIT_MS = 10_000;
let comparedAt = 0;

self.addEventListener("install", (event) => {
    // Pages of older versions can continue, because their files remain.
    event.waitUntil(
        fill()
            .then(renewManual)
            .then(() => self.skipWaiting()),
    );
});

self.addEventListener("activate", (event) => {
    event.waitUntil(self.clients.claim().then(tidy));
});

for (const wakeUp of ["activate", "message", "push", "notificationclick", "notificationclose"] as const) {
    self.addEventListener(wakeUp, (event) => event.waitUntil(closeExpired()));
}

self.addEventListener("message", (event) => {
    const kind = (event.data as { kind?: unknown } | null)?.kind;
    if (kind === "tidy") event.waitUntil(tidy());
    if (kind === "refresh") event.waitUntil(compare());
    if (kind === "store-manual") event.waitUntil(storeManual());
    if (kind === "check") event.waitUntil(check().then((state) => event.ports[0]?.postMessage(state)));
});

self.addEventListener("fetch", (event) => {
    const plan = planFor(event.request, self.location.origin, shell);
    if (plan === "page") {
        event.respondWith(page(event.request));
        event.waitUntil(closeExpired());
        if (Date.now() - comparedAt >= COMPARE_MS) event.waitUntil(compare());
    } else if (plan === "manual") {
        event.respondWith(file(event.request));
        event.waitUntil(storeManual());
    } else if (plan === "file") {
        event.respondWith(file(event.request));
    } else if (plan === "share") {
        event.respondWith(receiveShared(event.request));
    }
});

/** Stores what another app shares, and opens the client, which asks for the chat. */
async function receiveShared(request: Request): Promise<Response> {
    const form = await request.formData();
    const cache = await caches.open(SHARE_CACHE);
    await cache.put(TEXT_ENTRY, new Response(sharedText(["title", "text", "url"].map((name) => form.get(name)))));
    const files = form.getAll("files").filter((one) => one instanceof File);
    for (const [index, one] of files.entries()) {
        const headers = { "content-type": one.type, [FILE_NAME_HEADER]: encodeURIComponent(one.name) };
        await cache.put(FILE_ENTRY + index, new Response(one, { headers }));
    }
    return Response.redirect(`/?${SHARE_QUERY}`, 303);
}

self.addEventListener("push", (event) => {
    event.waitUntil(receivePush((event.data?.json() ?? {}) as Push, shell.files));
});

/** Opens the room of a notification. */
self.addEventListener("notificationclick", (event) => {
    const { roomId } = (event.notification.data ?? {}) as { roomId?: unknown };
    event.notification.close();
    event.waitUntil(
        self.clients.matchAll({ type: "window" }).then(async ([open]) => {
            const room = typeof roomId === "string" ? roomId : undefined;
            if (open) (await open.focus()).postMessage({ kind: "open-room", roomId });
            else await self.clients.openWindow(formatRoute({ page: "chats", room }));
        }),
    );
});

/** Stores a whole version. If a file is missing, or the device is full, the previous version remains. */
async function fill(): Promise<void> {
    const name = cacheName(shell.version);
    const cache = await caches.open(name);
    try {
        await Promise.all(shell.files.map((path) => put(cache, path)));
    } catch (error) {
        await caches.delete(name);
        throw error;
    }
}

/** Adds the missing files of the manual, one at a time, so that the client stays responsive on a slow connection. */
async function storeManual(): Promise<void> {
    try {
        const cache = await caches.open(cacheName(shell.version));
        await cache.put(MANUAL_MARKER, new Response());

        for (const path of shell.manualFiles) {
            if (!(await cache.match(path, { ignoreVary: true }))) await put(cache, path);
        }
    } catch {
        // The manual says which picture is missing, and the next visit tries again.
    }
}

async function renewManual(): Promise<void> {
    if (!(await caches.match(MANUAL_MARKER))) return;
    await Promise.race([storeManual(), new Promise((resolve) => setTimeout(resolve, MANUAL_WAIT_MS))]);
}

/** Says whether every file is stored, after fetching those that have been deleted. */
async function check(): Promise<"stored" | "storage" | "pending"> {
    try {
        const cache = await caches.open(cacheName(shell.version));
        const stored = new Set((await cache.keys()).map(({ url }) => new URL(url).pathname));

        await Promise.all(shell.files.filter((path) => !stored.has(path)).map((path) => put(cache, path)));
        return "stored";
    } catch (error) {
        return (error as Error).name === "QuotaExceededError" ? "storage" : "pending";
    }
}

async function put(cache: Cache, path: string): Promise<void> {
    const known = isHashed(path) ? await caches.match(path) : undefined;
    const response = known ?? (await fetch(path, { cache: isHashed(path) ? "default" : "no-cache" }));
    if (!response.ok || response.redirected) throw new Error(`${path}: ${response.status}`);
    await cache.put(path, response);
}

async function page(request: Request): Promise<Response> {
    const cache = await caches.open(cacheName(shell.version));
    return (await cache.match("/")) ?? fetch(request);
}

async function file(request: Request): Promise<Response> {
    const own = await (await caches.open(cacheName(shell.version))).match(request, { ignoreVary: true });
    if (own) return own;
    for (const name of await caches.keys()) {
        const found = name.startsWith(PREFIX) && (await (await caches.open(name)).match(request, { ignoreVary: true }));
        if (found) return found;
    }
    return fetch(request);
}

/** Updates the headers of the page, which contain the addresses of all nodes, even if its content is the same. */
async function compare(): Promise<void> {
    comparedAt = Date.now();
    try {
        const response = await fetch("/", { cache: "no-cache" });
        if (!response.ok || response.redirected) return;
        const cache = await caches.open(cacheName(shell.version));
        const [theirs, ours] = await Promise.all([response.clone().text(), (await cache.match("/"))?.text()]);
        if (theirs === ours) await cache.put("/", response);
        else await self.registration.update();
    } catch {
        // Tries again later.
    }
}

/** Deletes versions that no open page uses. */
async function tidy(): Promise<void> {
    const windows = await self.clients.matchAll({ type: "window", includeUncontrolled: true });
    const entries = await Promise.all(windows.map(entryOf));
    const names = (await caches.keys()).filter((name) => name.startsWith(PREFIX));
    const holds = new Map<string, Set<string>>();
    for (const name of names) {
        const keys = await (await caches.open(name)).keys();
        holds.set(name, new Set(keys.map((key) => new URL(key.url).pathname)));
    }
    for (const name of unusedVersions(names, shell.version, entries, holds)) await caches.delete(name);
}

function entryOf(client: Client): Promise<string | null> {
    return new Promise((resolve) => {
        const { port1, port2 } = new MessageChannel();
        const timer = setTimeout(() => resolve(null), ANSWER_MS);
        port1.onmessage = ({ data }) => {
            clearTimeout(timer);
            resolve(typeof data === "string" ? data : null);
        };
        client.postMessage({ kind: "which" }, [port2]);
    });
}
