// `npm run e2e:continuity [-- WORDS]`: tests the client on a cluster whose nodes fail, and prints measurements.
import { fileURLToPath } from "node:url";
import { mkdirSync } from "node:fs";
import { loadavg } from "node:os";
import { alertWithoutMajority } from "./alertOutage.mjs";
import { Cluster, nextVersion } from "./cluster.mjs";
import { Browser, offlineReady, signIn, until } from "./harness.mjs";

const MESSAGES = 50;
const RESUMED_MS = 2_000;
/** High enough to render all rows of the virtualised list. */
const TALL = 2_600;
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

let names = 0;
/** Anna and Bruno in an encrypted room. Anna's page comes from node 0, Bruno's from node 1. */
async function openRoom(cluster, browser, { encrypted = true, second = true, at = cluster.node(0), rotation } = {}) {
    names += 1;
    const anna = await cluster.person(`anna${names}`);
    const bruno = await cluster.person(`bruno${names}`);
    const node = cluster.node(1);
    const content = { algorithm: "m.megolm.v1.aes-sha2", ...(rotation ? { rotation_period_msgs: rotation } : {}) };
    const initial_state = encrypted ? [{ type: "m.room.encryption", state_key: "", content }] : [];
    const { room_id: room } = await node.api("POST", "/createRoom", bruno.token, {
        name: "Ward",
        preset: "private_chat",
        invite: [anna.id],
        initial_state,
    });
    await node.api("POST", `/rooms/${encodeURIComponent(room)}/join`, anna.token, {});
    await until("all nodes know the room", () =>
        cluster.node(0).api("GET", `/rooms/${encodeURIComponent(room)}/state`, anna.token),
    );
    const pages = [];
    for (const [person, from] of second
        ? [
              [anna, at],
              [bruno, cluster.node(1)],
          ]
        : [[anna, at]]) {
        // Without a graphics card, the spinners of waiting messages would take the time that sending needs.
        const page = await browser.visit(from, { height: TALL, reducedMotion: "reduce" });
        await signIn(page, person);
        await page.click(`.rrow:has-text("Ward")`);
        await page.waitForSelector(".cmp textarea");
        pages.push(page);
    }
    await sleep(1_500);
    return { anna, bruno, room, page: pages[0], other: pages[1] };
}

async function write(page, text) {
    await page.fill(".cmp textarea", text);
    await page.press(".cmp textarea", "Enter");
}

/** The messages on the page that begin with a word, in order. */
const shown = (page, word) =>
    page.$$eval(
        ".msg .bd p",
        (all, begin) => all.map((one) => one.textContent.trim()).filter((text) => text.startsWith(begin)),
        word,
    );
/** The connection status of the page: `ok`, `offline`, `paused` or `site`. */
const connectionState = (page) => page.evaluate(() => document.documentElement.dataset.link);

/** All messages of the room on a node, oldest first. */
async function stored(node, token, room) {
    const all = [];
    let from;
    do {
        const page = await node.api(
            "GET",
            `/rooms/${encodeURIComponent(room)}/messages?dir=b&limit=100${from ? `&from=${encodeURIComponent(from)}` : ""}`,
            token,
        );
        all.push(...page.chunk.filter((event) => event.type === "m.room.encrypted" || event.type === "m.room.message"));
        from = page.end;
    } while (from);
    return all.reverse();
}

/** The load of the machine, which affects all measurements. */
const load = () => loadavg()[0].toFixed(0);

function assert(truth, words) {
    if (!truth) throw new Error(words);
}

function assertSame(found, wanted, what) {
    assert(
        JSON.stringify(found) === JSON.stringify(wanted),
        `${what}: ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`,
    );
}

/** Sends 50 messages, and makes node 0 fail at the twentieth. All messages must arrive once, in order. */
async function sendDuringFailure(cluster, browser, fail, recover, resumedMs = RESUMED_MS) {
    const { anna, room, page, other } = await openRoom(cluster, browser);
    await page.evaluate(() => (window.wasNotReloaded = true));
    const sent = [];
    const done = [];
    page.on(
        "response",
        (response) =>
            response.request().method() === "PUT" &&
            /\/send\/m\.room\./.test(response.url()) &&
            response.ok() &&
            done.push({ at: Date.now(), from: new URL(response.url()).origin }),
    );
    let failedAt = 0;
    const wanted = Array.from({ length: MESSAGES }, (_, at) => `msg-${at}`);
    for (const [at, text] of wanted.entries()) {
        if (at === 20) {
            failedAt = Date.now();
            await fail(cluster.node(0));
        }
        sent.push(Date.now());
        await write(page, text);
    }
    const node = cluster.node(2);
    await until("all are stored", async () => (await stored(node, anna.token, room)).length >= MESSAGES);
    await until("all have arrived", async () => (await shown(other, "msg-")).length >= MESSAGES);
    await sleep(1_000);
    const events = await stored(node, anna.token, room);
    assert(events.length === MESSAGES, `${events.length} events instead of ${MESSAGES}`);
    assertSame(await shown(other, "msg-"), wanted, "messages on the other page");
    assertSame(await shown(page, "msg-"), wanted, "messages on the sender's page");
    assert(await page.evaluate(() => window.wasNotReloaded), "the page was loaded again");
    await until("no message is waiting", async () => (await page.$$(".msg.wait")).length === 0);
    // Messages of the other user must arrive as well, through the sync request that has moved.
    const writtenAt = Date.now();
    await write(other, "answer-1");
    await until("the answer has arrived", async () => (await shown(page, "answer-")).length === 1);
    // Responses of the first node before its failure do not count.
    const first = new Set([cluster.node(0).url, cluster.node(0).direct]);
    const gap = done.find(({ at, from }) => at > failedAt && !first.has(from)).at - failedAt;
    const answered = Date.now() - writtenAt;
    const pauses = done.slice(1).map(({ at }, before) => at - done[before].at);
    const pause = (which) => Math.max(0, ...pauses.filter((_, index) => which(done[index + 1].at)));
    await recover?.(cluster.node(0));
    assert(gap < resumedMs, `sending resumed after ${gap} ms`);
    return `${MESSAGES} sent, ${events.length} stored, in order; first answer of another node ${gap} ms after; longest pause ${pause((at) => at > failedAt)} ms after, ${pause((at) => at <= failedAt)} ms before; answer shown after ${answered} ms; load ${load()}`;
}

const tests = {
    "an alert is sent, shown and answered without a majority": alertWithoutMajority,
    "the node of the page is killed during sending": ({ cluster, browser }) =>
        sendDuringFailure(
            cluster,
            browser,
            (node) => node.kill(),
            (node) => node.up(),
        ),

    "the node of the page hangs during sending": ({ cluster, browser }) =>
        sendDuringFailure(
            cluster,
            browser,
            (node) => node.freeze(),
            (node) => node.thaw(),
            2_500,
        ),

    "the node of the page shuts down for an upgrade during sending": ({ cluster, browser }) =>
        sendDuringFailure(
            cluster,
            browser,
            (node) => void node.leave(),
            async (node) => {
                await sleep(6_000);
                await node.up();
            },
        ),

    "a node fails that only serves the long poll": async ({ cluster, browser }) => {
        const { bruno, room, page } = await openRoom(cluster, browser, { encrypted: false, second: false });
        const times = [];
        for (const failure of ["kill", "freeze"]) {
            await until("the page is online", async () => (await connectionState(page)) === "ok");
            const node = cluster.node("ABC".indexOf(await page.getAttribute(".line", "data-node")));
            const left = cluster.nodes.find((one) => one !== node);
            node[failure]();
            const at = Date.now();
            await left.api("PUT", `/rooms/${encodeURIComponent(room)}/send/m.room.message/${failure}`, bruno.token, {
                msgtype: "m.text",
                body: `${failure}-1`,
            });
            await until("it arrives", async () => (await shown(page, `${failure}-`)).length === 1);
            times.push(`${failure}: ${Date.now() - at} ms`);
            assert(Date.now() - at < 3_000, `after ${failure} reading resumed after ${Date.now() - at} ms`);
            if (failure === "freeze") node.thaw();
            else await node.up();
        }
        return `reading continues after ${times.join(", ")}`;
    },

    "all nodes fail, the page is reloaded, and unsent messages arrive once": async ({ cluster, browser }) => {
        const { anna, room, page, other } = await openRoom(cluster, browser);
        for (const text of ["old-1", "old-2", "old-3"]) await write(other, text);
        await until("the messages have arrived", async () => (await shown(page, "old-")).length === 3);
        await write(page, "mine-0");
        await until("the message has arrived", async () => (await shown(other, "mine-")).length === 1);
        await offlineReady(page);
        for (const node of cluster.nodes) node.kill();
        const began = Date.now();
        await until("the page reports it", async () => (await connectionState(page)) === "offline");
        const reportedMs = Date.now() - began;
        const reloaded = Date.now();
        await page.reload();
        await page.waitForSelector(".cmp textarea");
        await until("history is readable", async () => (await shown(page, "old-")).length === 3);
        const readable = Date.now() - reloaded;
        await write(page, "mine-1");
        await write(page, "mine-2");
        await page.waitForSelector(`.msg.wait:has-text("mine-2")`);
        await page.waitForSelector(`.bar.offline`);
        await page.screenshot({ path: picture("offline") });
        // Again after a reload, because unsent messages are stored.
        await page.reload();
        await page.waitForSelector(`.msg.wait:has-text("mine-2")`);
        for (const node of cluster.nodes) await node.up();
        const up = Date.now();
        await until("they have arrived", async () => (await shown(other, "mine-")).length === 3);
        const arrived = Date.now() - up;
        await until("no message is waiting", async () => (await page.$$(".msg.wait")).length === 0);
        await sleep(1_500);
        assertSame(await shown(other, "mine-"), ["mine-0", "mine-1", "mine-2"], "messages on the other page");
        assertSame(await shown(page, "mine-"), ["mine-0", "mine-1", "mine-2"], "messages on the sender's page");
        assert((await stored(cluster.node(2), anna.token, room)).length === 6, "not six events");
        return `reported after ${reportedMs} ms; readable ${readable} ms after the reload; arrived ${arrived} ms after the nodes were ready`;
    },

    "loaded history is available without a server": async ({ cluster, browser }) => {
        const { bruno, room, page } = await openRoom(cluster, browser, { encrypted: false, second: false });
        const send = (text) =>
            cluster.node(1).api("PUT", `/rooms/${encodeURIComponent(room)}/send/m.room.message/${text}`, bruno.token, {
                msgtype: "m.text",
                body: text,
            });
        // Scrolls, because the list does not render all messages at once.
        await page.setViewportSize({ width: 1440, height: 900 });
        for (let at = 0; at < 150; at += 1) await send(`deep-${at}`);
        // The list stops following messages that arrive faster than it can show them.
        await page.waitForSelector('.rrow:has-text("deep-149")');
        await page.press(".tl", "End");
        await page.waitForSelector('.chip:has-text("Unread") b', { state: "detached" });
        // Reopens the page, so that older messages have to be loaded.
        await page.evaluate(() => indexedDB.deleteDatabase("matrix-js-sdk:alphorn-sync"));
        await page.reload();
        const toTop = async (wanted) => {
            const seen = new Set();
            await page.waitForSelector(".tl .msg");
            await until(`${wanted} is reached`, async () => {
                for (const text of await shown(page, "deep-")) seen.add(text);
                await page.$eval(".tl", (list) => (list.scrollTop = Math.max(0, list.scrollTop - 500)));
                await sleep(60);
                return seen.has(wanted);
            });
            return seen.size;
        };
        const online = await toTop("deep-0");
        await offlineReady(page);
        await sleep(2_000);
        for (const node of cluster.nodes) node.kill();
        await page.reload();
        const began = Date.now();
        const offline = await toTop("deep-0");
        assert(offline >= 140, `only ${offline} of ${online} messages are available`);
        return `${offline} messages scrolled through without a server in ${Date.now() - began} ms (${online} with one)`;
    },

    "the log has no majority: reading continues, sending waits": async ({ cluster, browser }) => {
        const { anna, room, page, other } = await openRoom(cluster, browser);
        await write(page, "calm-0");
        await until("the message has arrived", async () => (await shown(other, "calm-")).length === 1);
        cluster.node(1).freezeLog();
        cluster.node(2).freezeLog();
        const at = Date.now();
        for (const text of ["calm-1", "calm-2", "calm-3"]) await write(page, text);
        await until("the page reports it", async () => (await connectionState(page)) === "paused", 30_000);
        const reportedMs = Date.now() - at;
        await page.waitForSelector(`.msg.wait:has-text("calm-3")`);
        assert((await page.textContent(".bar")).includes("second server"), "the banner says something else");
        const nodeBefore = await page.evaluate(() => document.querySelector(".line").dataset.node);
        await sleep(3_000);
        assert(
            (await page.evaluate(() => document.querySelector(".line").dataset.node)) === nodeBefore,
            "the page switched to another node",
        );
        for (const node of cluster.nodes) node.thawLog();
        const thawed = Date.now();
        await until("they have arrived", async () => (await shown(other, "calm-")).length === 4);
        const arrived = Date.now() - thawed;
        await until("the page is online", async () => (await connectionState(page)) === "ok");
        await sleep(1_000);
        assertSame(
            await shown(page, "calm-"),
            ["calm-0", "calm-1", "calm-2", "calm-3"],
            "messages on the sender's page",
        );
        assert((await stored(cluster.node(2), anna.token, room)).length === 4, "not four events");
        return `reported after ${reportedMs} ms; arrived ${arrived} ms after the log was available again`;
    },

    "the device is full": async ({ cluster, browser }) => {
        const { anna, room, page, other } = await openRoom(cluster, browser);
        // Simulates a browser without free space.
        await page.evaluate(() => {
            const add = IDBObjectStore.prototype.add;
            IDBObjectStore.prototype.add = function (...given) {
                if (this.name === "outbox") throw new DOMException("full", "QuotaExceededError");
                return add.apply(this, given);
            };
        });
        await write(page, "full-0");
        await until("the message has arrived", async () => (await shown(other, "full-")).length === 1);
        for (const node of cluster.nodes) node.kill();
        await until("the page reports it", async () => (await connectionState(page)) === "offline");
        await write(page, "full-1");
        await page.waitForSelector(`.msg.wait:has-text("full-1")`);
        const words = await page.textContent(".bar");
        assert(words.includes("can’t be saved on this device"), `the banner says ${words}`);
        for (const node of cluster.nodes) await node.up();
        await until("it has arrived", async () => (await shown(other, "full-")).length === 2);
        assert((await stored(cluster.node(2), anna.token, room)).length === 2, "not two events");
        return "messages are sent, and the banner says that they cannot be saved";
    },

    "a new version is installed while the page is open": async ({ cluster, browser }) => {
        const front = cluster.node(0).front ?? (await cluster.front(cluster.node(0)));
        const { page, other } = await openRoom(cluster, browser, { at: { url: front.url } });
        await offlineReady(page);
        const next = nextVersion();
        front.dist = next.folder;
        const versions = () =>
            page.evaluate(async () => (await caches.keys()).filter((name) => name.startsWith("alphorn-shell-")).length);
        await page.evaluate(async () => (await navigator.serviceWorker.getRegistration()).update());
        await until("the new version is on the device", async () => (await versions()) === 2);
        // The open page continues, although a part of it was never loaded and is no longer on the server.
        const gone = await page.evaluate(
            (name) => fetch(`/assets/${name}`, { cache: "reload" }).then((answer) => answer.ok),
            next.settings,
        );
        assert(gone, "the old version's file is gone");
        await page.click('a[href^="/people"]');
        await page.evaluate(() => history.pushState({}, "", "/settings"));
        await page.evaluate(() => dispatchEvent(new PopStateEvent("popstate")));
        await page.waitForSelector("#place h1, #place h2");
        // The page says that there is a new version.
        await page.waitForSelector('.bar.calm:has-text("new version")');
        await page.screenshot({ path: picture("new-version") });
        await page.goBack();
        await page.goBack();
        await page.waitForSelector(".cmp textarea");
        for (const node of cluster.nodes) node.kill(false);
        await until("the page reports it", async () => (await connectionState(page)) === "offline");
        await write(page, "new-1");
        await page.waitForSelector('.msg.wait:has-text("new-1")');
        await page.reload();
        await page.waitForSelector('.msg.wait:has-text("new-1")');
        const entry = await page.evaluate(() => document.querySelector('script[type="module"]').src);
        assert(entry.endsWith(next.entry), `after the reload, the page runs ${entry}`);
        await page.evaluate(async () =>
            (await navigator.serviceWorker.getRegistration()).active.postMessage({ kind: "tidy" }),
        );
        await until("the old version is deleted", async () => (await versions()) === 1);
        for (const node of cluster.nodes) await node.up();
        await until("it has arrived", async () => (await shown(other, "new-")).length === 1);
        await until("no message is waiting", async () => (await page.$$(".msg.wait")).length === 0);
        assertSame(await shown(other, "new-"), ["new-1"], "messages on the other page");
        if (front === cluster.node(0).front) front.dist = null;
        else front.cut();
        return "the open page continues with its version and offers a reload; after that, the new version sends the waiting message";
    },

    "the tab is killed during sending": async ({ cluster, browser }) => {
        const { anna, room, page, other } = await openRoom(cluster, browser);
        const wanted = Array.from({ length: 30 }, (_, at) => `kill-${at}`);
        for (const text of wanted) await write(page, text);
        // A message is safe once the page shows it.
        await page.waitForSelector(`.msg:has-text("${wanted.at(-1)}")`);
        // Kills the process of the page, so that pending responses are lost.
        const session = await page.context().newCDPSession(page);
        void session.send("Page.crash").catch(() => undefined);
        await sleep(500);
        const before = (await stored(cluster.node(2), anna.token, room)).length;
        const again = await page.context().newPage();
        await page.close().catch(() => undefined);
        await again.goto(cluster.node(0).url);
        await until("all have arrived", async () => (await shown(other, "kill-")).length >= wanted.length);
        await sleep(1_500);
        assertSame(await shown(other, "kill-"), wanted, "messages on the other page");
        assert(
            (await stored(cluster.node(2), anna.token, room)).length === wanted.length,
            "events were lost or duplicated",
        );
        return `${before} of ${wanted.length} were stored when it was killed; all once and in order afterwards`;
    },

    "messages remain readable after many reloads": async ({ cluster, browser }) => {
        // Each message has its own key.
        const { page, other } = await openRoom(cluster, browser, { rotation: 1 });
        const rounds = Number(process.env.ROUNDS ?? 6);
        let count = 0;
        let reading = true;
        const wanted = [];
        const talking = (async () => {
            while (reading) {
                wanted.push(`key-${count}`);
                await write(page, `key-${count++}`);
                await sleep(60);
            }
        })();
        for (let round = 0; round < rounds; round += 1) {
            // At a random moment; every third time before startup has finished.
            await sleep(600 * Math.random());
            await other.reload();
            if (round % 3 < 2) await other.waitForSelector(".cmp textarea");
        }
        reading = false;
        await talking;
        await until("all are readable", async () => {
            await other.$eval(".tl", (list) => (list.scrollTop = list.scrollHeight));
            const locked = await other.$$eval(".msg .locked", (all) => all.length);
            return locked === 0 && (await shown(other, `key-${count - 1}`)).length === 1;
        });
        return `${count} messages, ${rounds} reloads, all messages readable`;
    },

    "administrators see a failed node and an unavailable log": async ({ cluster, browser }) => {
        const boss = await cluster.administrator("boss");
        const page = await browser.visit(cluster.node(1));
        await signIn(page, boss);
        await page.goto(`${cluster.node(1).url}/admin/nodes`);
        const row = (name, words) => page.waitForSelector(`tr:has-text("Node ${name}"):has-text("${words}")`);
        for (const name of "ABC") await row(name, "Online");
        await page.waitForSelector('text="All 3 nodes are online"');
        await page.screenshot({ path: picture("admin-nodes") });
        const at = Date.now();
        cluster.node(2).kill();
        await page.waitForSelector('text="Not responding: C"');
        await row("C", "Offline");
        const reportedMs = Date.now() - at;
        // The node falls behind while the others continue.
        const { room_id: room } = await cluster.node(0).api("POST", "/createRoom", boss.token, {});
        for (let count = 0; count < 20; count += 1)
            await cluster
                .node(0)
                .api("PUT", `/rooms/${encodeURIComponent(room)}/send/m.room.message/b${count}`, boss.token, {
                    msgtype: "m.text",
                    body: "behind",
                });
        await until(
            "its lag is shown",
            async () => Number(/(\d+) behind/.exec(await page.innerText('.site-map li:has-text("Node C")'))?.[1]) >= 20,
        );
        await page.screenshot({ path: picture("admin-nodes-killed") });
        cluster.node(0).freezeLog();
        cluster.node(1).freezeLog();
        await page.waitForSelector('text="Messages can’t be sent: no node accepts changes"');
        await page.screenshot({ path: picture("admin-nodes-no-log") });
        for (const node of cluster.nodes) node.thawLog();
        await cluster.node(2).up();
        await page.waitForSelector('text="All 3 nodes are online"');
        await until("it has caught up", async () =>
            /\b0 behind/.test(await page.innerText('.site-map li:has-text("Node C")')),
        );
        return `reported ${reportedMs} ms after it was killed`;
    },

    "messages are sent from two tabs": async ({ cluster, browser }) => {
        const { anna, room, page, other } = await openRoom(cluster, browser);
        const wanted = [];
        for (let at = 0; at < 10; at += 1) {
            wanted.push(`tab-${at}`);
            await write(page, `tab-${at}`);
        }
        const second = await page.context().newPage();
        await second.goto(page.url());
        await second.click("text=Use here");
        await second.waitForSelector(".cmp textarea");
        for (let at = 10; at < 20; at += 1) {
            wanted.push(`tab-${at}`);
            await write(second, `tab-${at}`);
        }
        await until("all have arrived", async () => (await shown(other, "tab-")).length >= wanted.length);
        await sleep(1_500);
        assertSame(await shown(other, "tab-"), wanted, "messages on the other page");
        assertSame(await shown(second, "tab-"), wanted, "messages in the second tab");
        assert(
            (await stored(cluster.node(2), anna.token, room)).length === wanted.length,
            "events were lost or duplicated",
        );
        await second.close();
        // The first page continues when the second one is closed.
        await page.waitForSelector(".cmp textarea");
        await write(page, "tab-20");
        await until("it arrives", async () => (await shown(other, "tab-")).length === 21);
        return `${wanted.length} written in two tabs, all once and in order`;
    },
};

/** Scenes with a standby site. */
const sites = {
    "a standby site loses its connection to headquarters": async ({ cluster, browser }) => {
        const seeburg = cluster.nodes.at(-1);
        const { anna, bruno, room, page } = await openRoom(cluster, browser, {
            encrypted: false,
            second: false,
            at: seeburg,
        });
        const sendAtActiveSite = (text) =>
            cluster.node(0).api("PUT", `/rooms/${encodeURIComponent(room)}/send/m.room.message/${text}`, bruno.token, {
                msgtype: "m.text",
                body: text,
            });
        await sendAtActiveSite("hq-0");
        await until("the message has arrived", async () => (await shown(page, "hq-")).length === 1);
        await write(page, "mine-0");
        await until(
            "the message has arrived",
            async () => (await stored(cluster.node(0), anna.token, room)).length === 2,
        );
        await until(
            "the standby site has the message",
            async () => (await stored(seeburg, anna.token, room)).length === 2,
        );
        assert(
            await page.evaluate(() => document.querySelector(".line").dataset.node !== "D"),
            "the page must use the active site while it can be reached",
        );
        // Disconnects the sites, for the log and for users at the standby site.
        const home = new Set(cluster.home.flatMap((node) => [new URL(node.url).origin, new URL(node.direct).origin]));
        cluster.disconnectSites();
        await page.context().route(
            (url) => home.has(url.origin),
            (route) => route.abort(),
        );
        const cutAt = Date.now();
        await until("the page reports it", async () => (await connectionState(page)) === "site");
        const reportedMs = Date.now() - cutAt;
        await page.waitForSelector('.bar:has-text("Seeburg has had no connection to headquarters since")');
        const explainedMs = Date.now() - cutAt;
        await sendAtActiveSite("hq-1");
        const refused = await fetch(
            `${seeburg.direct}/_matrix/client/v3/rooms/${encodeURIComponent(room)}/send/m.room.message/no`,
            {
                method: "PUT",
                headers: { Authorization: `Bearer ${anna.token}` },
                body: "{}",
            },
        );
        assert(
            refused.status === 503 && (await refused.json()).errcode === "IO.ALPHORN.WRITES_UNAVAILABLE",
            `a write was answered with ${refused.status}`,
        );
        const [shownTime] = /\d\d:\d\d/.exec(await page.innerText(".bar"));
        const times = [cutAt - 60_000, cutAt, cutAt + 60_000].map((at) => new Date(at).toTimeString().slice(0, 5));
        assert(
            times.includes(shownTime),
            `the banner shows ${shownTime}, but the sites were disconnected at ${times[1]}`,
        );
        await write(page, "mine-1");
        await page.waitForSelector('.msg.wait:has-text("mine-1")');
        assert((await page.innerText(".bar")).includes("1 message will be sent later"), await page.innerText(".bar"));
        await page.setViewportSize({ width: 1440, height: 900 });
        await page.screenshot({ path: picture("site-cut-off") });
        await page.setViewportSize({ width: 360, height: 740 });
        await page.screenshot({ path: picture("site-cut-off-phone") });
        await page.setViewportSize({ width: 1440, height: TALL });
        // The messages can also be read after a reload.
        await page.reload();
        await until("history is readable", async () => (await shown(page, "hq-")).length === 1);
        await until("the page reports it again", async () => (await connectionState(page)) === "site");
        await page.waitForSelector('.msg.wait:has-text("mine-1")');
        await page.context().unrouteAll();
        cluster.connectSites();
        const connectedAt = Date.now();
        await until("the page is online", async () => (await connectionState(page)) === "ok");
        await until(
            "the waiting message has arrived",
            async () => (await stored(cluster.node(0), anna.token, room)).length === 4,
        );
        const sent = Date.now() - connectedAt;
        await until(
            "the messages of the active site have arrived",
            async () => (await shown(page, "hq-")).length === 2,
        );
        await until(
            "the standby site has caught up",
            async () => (await stored(seeburg, anna.token, room)).length === 4,
        );
        await until("no message is waiting", async () => (await page.$$(".msg.wait")).length === 0);
        return `reported after ${reportedMs} ms, with the reason after ${explainedMs} ms; sent ${sent} ms after the sites were connected again`;
    },
};

function picture(name) {
    const folder = fileURLToPath(new URL("../screens/continuity/", import.meta.url));
    mkdirSync(folder, { recursive: true });
    return `${folder}${name}.png`;
}

const words = process.argv.slice(2);
const chosen = (all) =>
    Object.entries(all).filter(([name]) => words.length === 0 || words.some((word) => name.includes(word)));
let failed = 0;
for (const [all, layout] of [
    [chosen(tests), {}],
    [chosen(sites), { standby: 1 }],
]) {
    if (all.length > 0) await run(all, await Cluster.start(layout));
}
process.exit(failed === 0 ? 0 : 1);

async function run(all, cluster) {
    try {
        for (const [name, test] of all) await scene(name, test, cluster);
    } finally {
        await cluster.stop();
    }
}

async function scene(name, test, cluster) {
    const browser = await Browser.start({ shell: true, overloads: true });
    try {
        const result = await test({ cluster, browser });
        const refused = browser.faults.filter((fault) => /Content Security Policy/.test(fault));
        assert(refused.length === 0, refused.join("\n"));
        console.log(`passed  ${name}: ${result}`);
    } catch (error) {
        failed += 1;
        console.log(`FAILED  ${name}\n${error.stack ?? error}`);
        let number = 0;
        for (const context of browser.chromium.contexts()) {
            for (const page of context.pages())
                await page
                    .screenshot({ path: picture(`failed-${name.slice(0, 30).replace(/\W+/g, "-")}-${number++}`) })
                    .catch(() => undefined);
        }
    } finally {
        await browser.stop();
        for (const { front } of cluster.nodes) if (front) front.dist = null;
        await cluster.recover();
    }
}
