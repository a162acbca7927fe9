// `npm run screens [-- FOLDER]`: takes a screenshot of every main screen in every theme, language and width
// (LOOKS=phone,wall, LANGS=fr and PLACES=chat,people select some).
import { mkdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { join } from "node:path";
import { Browser, Server, signIn } from "./harness.mjs";
import { fill } from "./scene.mjs";

const [, , argument] = process.argv;
const folder = argument ?? fileURLToPath(new URL("../screens/", import.meta.url));
mkdirSync(folder, { recursive: true });
const server = await Server.start({ registration: "closed" });
const browser = await Browser.start();
const shot = async (page, name) => {
    await page.waitForTimeout(350);
    await page.screenshot({ path: join(folder, `${name}.png`) });
    console.log(name);
};
/** The screens, and what to wait for. `room` stands for the encrypted room. */
const PLACES = [
    ["list", "/", ".rrow"],
    ["chat", "/chats/room", ".msg"],
    ["details", "/chats/room/details", ".tiles"],
    ["search-room", "/chats/room/search", ".pane"],
    ["direct", "/chats/direct", ".msg"],
    ["saved", "/chats/saved", ".saved, .empty"],
    ["explore", "/chats/explore", ".explore"],
    ["search", "/chats/search", ".search-field"],
    ["people", "/people", ".people-scroll .prow, .empty"],
    ["alerts", "/alerts/inbox", ".al-main"],
    ["help", "/help", ".help-page"],
    ...["profile", "appearance", "notifications", "security", "account"].map((one) => [
        `settings-${one}`,
        `/settings/${one}`,
        ".page.settings",
    ]),
    ...[
        "overview",
        "people",
        "invitations",
        "rooms",
        "reports",
        "media",
        "alert-roles",
        "channels",
        "continuity",
        "storage",
        "nodes",
        "audit",
        "settings",
    ].map((one) => [`admin-${one}`, `/admin/${one}`, ".main h1, .main h2"]),
];
const LANGUAGES = ["en", "fr", "de", "it"];
/** Width, height, attributes of the page, and languages. */
const LOOKS = [
    ["light", 1280, 800, { theme: "light" }, LANGUAGES],
    ["dark", 1280, 800, { theme: "dark" }, ["en", "fr", "de"]],
    ["contrast", 1440, 900, { theme: "light", contrast: "more" }, ["en"]],
    ["contrast-dark", 1440, 900, { theme: "dark", contrast: "more" }, ["en"]],
    ["compact", 1440, 900, { theme: "light", density: "compact" }, ["en"]],
    ["phone", 390, 844, { theme: "light" }, LANGUAGES],
    ["phone-dark", 390, 844, { theme: "dark" }, ["en", "fr", "de"]],
    ["tablet", 768, 1024, { theme: "light" }, ["en", "de"]],
    ["desk", 1920, 1080, { theme: "light" }, ["en"]],
    ["wall", 2560, 1440, { theme: "dark" }, ["en"]],
];

async function everyScreen() {
    const { page, room, direct } = await fill(server, browser);
    await page.bringToFront();
    const go = async (path, ready) => {
        await page.evaluate(
            (to) => {
                history.pushState(null, "", to);
                dispatchEvent(new PopStateEvent("popstate"));
            },
            path.replace(/^\/chats\/room/, `/chats/${room}`).replace(/^\/chats\/direct/, `/chats/${direct}`),
        );
        await page.waitForSelector(ready).catch(() => console.log(`not there: ${path}`));
    };
    const wanted = (process.env.LOOKS ?? "").split(",").filter(Boolean);
    const spoken = (process.env.LANGS ?? "").split(",").filter(Boolean);
    const places = (process.env.PLACES ?? "").split(",").filter(Boolean);
    for (const language of LANGUAGES.filter((one) => spoken.length === 0 || spoken.includes(one))) {
        const looks = LOOKS.filter(
            ([name, , , , languages]) => languages.includes(language) && (wanted.length === 0 || wanted.includes(name)),
        );
        if (looks.length === 0) continue;
        await page.evaluate((one) => localStorage.setItem("alphorn.language", one), language);
        await page.setViewportSize({ width: 1440, height: 900 });
        await page.goto(server.url);
        await page.waitForSelector(".rrow");
        for (const [look, width, height, attributes] of looks) {
            await page.setViewportSize({ width, height });
            await page.evaluate((all) => {
                for (const name of ["theme", "contrast", "density"]) delete document.documentElement.dataset[name];
                Object.assign(document.documentElement.dataset, all);
            }, attributes);
            for (const [name, path, ready] of PLACES) {
                if (places.length > 0 && !places.includes(name)) continue;
                await go(path, ready);
                await shot(page, `${look}-${language}-${name}`);
            }
        }
    }
    if (wanted.length === 0 || wanted.includes("single")) await singleScreens(page, go);
}

/** Menus, dialogs, and screens for signed-out and new users. */
async function singleScreens(desk, go) {
    await desk.evaluate(() => localStorage.setItem("alphorn.language", "en"));
    await desk.setViewportSize({ width: 1440, height: 900 });
    await desk.goto(server.url);
    await desk.click('.rrow:has-text("Bed coordination")');
    await desk.waitForSelector(".msg");
    await desk.hover(".msg >> nth=-2");
    await shot(desk, "single-hover");
    await desk.click('.cmp button[aria-label="Attach"]');
    await desk.waitForSelector('[role="menu"]');
    await shot(desk, "single-attach");
    await desk.keyboard.press("Escape");
    await desk.click('button[aria-label="New chat"]');
    await shot(desk, "single-new-conversation");
    await desk.keyboard.press("Escape");
    await go("/chats/!nothing", ".empty");
    await shot(desk, "single-no-room");
    for (const language of LANGUAGES) {
        for (const [look, width, height] of [
            ["desk", 1440, 900],
            ["phone", 360, 740],
        ]) {
            const stranger = await browser.visit(server, {
                width,
                height,
                language: `${language}-CH`,
                colorScheme: "light",
            });
            await stranger.waitForSelector("form");
            await shot(stranger, `single-${look}-${language}-sign-in`);
            await stranger.goto(`${server.url}/#/join/ward4b`);
            await stranger.reload();
            await stranger.waitForSelector("form");
            await shot(stranger, `single-${look}-${language}-join`);
            await stranger.context().close();
        }
    }
    const fresh = await server.person("vreni", { shown: "Vreni Kuster" });
    for (const [language, width, height] of [
        ["de", 360, 740],
        ["fr", 1440, 900],
    ]) {
        const first = await browser.visit(server, {
            guide: true,
            colorScheme: "light",
            language: `${language}-CH`,
            width,
            height,
        });
        await signIn(first, fresh);
        await first.waitForSelector(".dlg");
        for (let step = 1; step <= 2; step++) {
            await shot(first, `single-${language}-guide-${step}`);
            if (step < 2) await first.click(".dlg footer .first").catch(() => undefined);
        }
        await first.context().close();
    }
}

try {
    await everyScreen();
    for (const fault of browser.faults) console.log(`fault: ${fault}`);
} finally {
    await browser.stop();
    await server.stop();
}
