// `npm run e2e:call-network`: a call while the network loses packets, becomes thin, and blocks more and more. It runs in a
// network namespace of its own, and needs root, iproute2 and nftables. IPV6=1 sends the media by IPv6.
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { startDelayProxy } from "./delayProxy.mjs";
import { localCandidate, wayOf } from "./firewall.mjs";
import { Browser, Server, until } from "./harness.mjs";
import { hears, longestSilences, recordPitches, seenColours } from "./media.mjs";
import { enterOwnNetwork } from "./ownNetwork.mjs";
import { ANNA, groupCall, join, press } from "./tests/calls.mjs";

/** Clients reach the server through a proxy, which can delay packets. */
const [PROXY, SERVER] = process.env.IPV6 ? ["2001:db8::1", "::1"] : ["198.51.100.1", "127.0.0.2"];
const FAMILY = process.env.IPV6 ? "ip6" : "ip";
const OBSERVED_MS = 8_000;
const GAP_MS = 60_000;
const RECOVERY_MAX_MS = 90_000;

const run = (commands) => execSync(`set -e; ${commands}`, { stdio: "inherit" });
const setRule = (rule) => run(`nft 'flush chain inet drill in; ${rule ? `add rule inet drill in ${rule}` : ""}'`);

function createNetwork() {
    enterOwnNetwork();
    run(`tc qdisc add dev lo root handle 1: htb
        nft 'add table inet drill; add chain inet drill in { type filter hook input priority 0; }'
        nft 'add chain inet drill out { type filter hook output priority 0; }'`);
}

function setBandwidth(kbits) {
    run(`tc class replace dev lo parent 1: classid 1:2 htb rate ${kbits}kbit quantum 1500
        tc qdisc replace dev lo parent 1:2 bfifo limit ${kbits * 40}`);
}

/** Prints how long it takes until the condition holds, and the longest silence until some seconds later. */
async function observe(page, name, condition) {
    const since = Date.now();
    await until(name, condition, RECOVERY_MAX_MS);
    const took = Date.now() - since;
    await sleep(OBSERVED_MS);
    await until(`${name}: the voice arrives`, () => hears(page, ANNA.hz));
    console.log(`${name} after ${took} ms, longest silence ${(await longestSilences(page, since))[ANNA.hz]} ms`);
}

async function drill(world) {
    const { a, b } = await groupCall(world, { noise: true, frameMs: 100 });
    await press(a, "Camera");
    await join(b);
    await until("the voice arrives", () => hears(b, ANNA.hz));
    await recordPitches(b, [ANNA.hz]);
    const isPaused = () => b.isVisible('.call-status:has-text("Video is paused")');
    const isSeen = async () =>
        !(await isPaused()) && (await seenColours(b.locator(".call-tile video"))) === "red white";
    await observe(b, "good line: picture", isSeen);
    assert.equal(await wayOf(b), "ice-udp", "the following steps disturb only UDP");
    setRule(`${FAMILY} daddr ${PROXY} meta l4proto udp numgen random mod 20 0 drop`);
    proxy.delayMs = 100;
    await observe(b, "5% loss on each leg, 200 ms: picture", isSeen);
    proxy.delayMs = 0;
    setRule("");
    run(`nft add rule inet drill out udp dport ${(await localCandidate(b)).port} meta priority set 1:2`);
    setBandwidth(100);
    await observe(b, "100 kbit/s: picture paused", isPaused);
    await press(b, "Mute");
    setBandwidth(32);
    await observe(b, "32 kbit/s: weak line shown", () => a.isVisible('.call-tile :text("weak connection")'));
    await observe(b, "32 kbit/s: voice", () => hears(b, ANNA.hz));
    setBandwidth(10_000);
    await observe(b, "10 Mbit/s: picture back", isSeen);
    setRule("drop");
    await sleep(GAP_MS);
    setRule("");
    await observe(b, "a minute without any packets: voice", () => hears(b, ANNA.hz));
    setRule("meta l4proto udp drop");
    await observe(b, "UDP blocked: TCP or TLS", async () => (await wayOf(b)) !== "ice-udp");
    setRule("meta l4proto { udp, tcp } th dport 3478 drop");
    await observe(b, "only HTTPS: TLS", async () => (await wayOf(b)) === "turn-tls");
}

createNetwork();
const proxy = startDelayProxy(PROXY, SERVER, 3478);
const listen = process.env.IPV6 ? `[${SERVER}]` : SERVER;
const settings = [`calls.listen=${listen}:3478`, `calls.addresses=["${PROXY}"]`];
const server = await Server.start({ tls: true, settings });
const browser = await Browser.start({ shell: true, flags: ["--ignore-certificate-errors"] });
// Like a real caller. Without the permission, Chromium hides its addresses, and sometimes connects without trying UDP.
const visit = (to, options) => browser.visit(to, { ...options, permissions: ["microphone"] });
try {
    await drill({ server, browser: { visit } });
    assert.deepEqual(browser.faults, []);
} finally {
    await browser.stop();
    await server.stop();
}
