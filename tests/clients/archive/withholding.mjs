// Clients that give the archive no keys, and what a records manager learns of them.
import { setTimeout as sleep } from "node:timers/promises";
import { CLIENT } from "./cluster.mjs";
import { report, seconds, until } from "./support.mjs";
import { JsWriter } from "./writers.mjs";

const LIMIT_MS = 60_000;

/** After this time, a client counts as never named. */
const WATCH_MS = 90_000;

export class Withholding {
    probes = [];

    constructor(cluster, manager, isSabotaged) {
        Object.assign(this, { cluster, isSabotaged, manager: { ...manager, url: cluster.urls[0] } });
    }

    #status() {
        return this.cluster.call(this.manager, "GET", "/_alphorn/v1/archive/status");
    }

    /** Returns the notices about missing keys in the manager's rooms. */
    async #notices() {
        const filter = encodeURIComponent(JSON.stringify({ room: { timeline: { limit: 100 } } }));
        const { rooms } = await this.cluster.call(this.manager, "GET", `${CLIENT}/sync?filter=${filter}`);
        const events = Object.values(rooms?.join ?? {}).flatMap(({ timeline }) => timeline.events);
        return events.map(({ content }) => content.body).filter((body) => body?.includes("lacks the key"));
    }

    /** Sends one message as a new person, because a sender is named only once an hour. Returns the probe. */
    async send(room) {
        const person = await this.cluster.person(`withholder${this.probes.length + 1}`);
        // On a busy machine, a request can also fail between two faults.
        await until("the join", () => this.cluster.call(person, "POST", `${CLIENT}/join/${room.id}`, {}), 1000);
        const writer = await until("the sign-in", () => JsWriter.start(this.cluster.urls[0], person), 1000);
        // This is the setting "Never send encrypted messages to unverified sessions".
        writer.user.crypto.globalBlacklistUnverifiedDevices = !this.isSabotaged;
        await writer.open(room);
        const probe = { sender: person.id, device: writer.sdk.getDeviceId(), sentAt: Date.now() };
        probe.id = await writer.say("The archive cannot read this");
        probe.storedAt = Date.now();
        writer.stop();
        probe.named = this.#watch(probe);
        this.probes.push(probe);
        return probe;
    }

    /** Returns the time after which both the status and a notice named the device. */
    async #watch({ sender, device, sentAt }) {
        const isListed = ({ gaps }) => gaps.some((gap) => gap.sender === sender && gap.device_id === device);
        const isNamed = async () =>
            isListed(await this.#status()) &&
            (await this.#notices()).some((body) => body.includes(sender) && body.includes(device));
        while (Date.now() < sentAt + WATCH_MS) {
            if (await isNamed().catch(() => false)) return Date.now() - sentAt;
            await sleep(500);
        }
        return Infinity;
    }

    /** Waits until the server has examined all encrypted messages, and checks whom it has named. */
    async judge(encrypted) {
        const times = await Promise.all(this.probes.map(({ named }) => named));
        const late = this.probes.filter((_, index) => times[index] > LIMIT_MS);
        report(
            `clients that withheld keys were named within 60 s: after ${times.map(seconds).join(", ")}`,
            late.map(({ sender }) => `${sender} was named too late, or never`),
        );
        const isCounted = async () => (await this.#status()).classes[0].messages >= encrypted;
        await until("the count of messages", isCounted, 1000).catch(() => undefined);
        const [{ classes, gaps }, notices] = [await this.#status(), await this.#notices()];
        const [{ messages, missing }] = classes;
        const isInnocent = (text) => !this.probes.some(({ sender }) => text.includes(sender));
        report(`the server counts ${encrypted} encrypted messages, and names nobody else`, [
            ...(messages === encrypted && missing === times.length
                ? []
                : [`it counts ${messages}, ${missing} without key`]),
            ...[...gaps.map((gap) => JSON.stringify(gap)), ...notices].filter(isInnocent),
            ...(notices.length > times.length ? [`${notices.length} notices for ${times.length} clients`] : []),
        ]);
    }
}
