// The course of the drill. The file `run` describes it and its options.
import { randomInt } from "node:crypto";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { exportCase } from "./case.mjs";
import { CLIENT, Cluster } from "./cluster.mjs";
import { FORGERIES, judge } from "./judge.mjs";
import { Dice, report, seconds, sha256 } from "./support.mjs";
import { Withholding } from "./withholding.mjs";
import { JsWriter, RustWriter, WebWriter } from "./writers.mjs";

const NUMBERS = {
    minutes: 60,
    rooms: 50,
    pace: 20,
    seed: randomInt(2 ** 32),
    "fault-seconds": 30,
    "probe-seconds": 240,
};

/** The people of each client, and how they start it. */
const WRITERS = {
    "js-sdk": {
        jana: ({ urls }, person) => JsWriter.start(urls[0], person),
        jonas: ({ urls }, person) => JsWriter.start(urls[1], person),
    },
    web: { wanda: ({ machines }, person) => WebWriter.start(machines[0].direct, person) },
    "rust-sdk": {
        ruth: ({ urls, file }, person) => RustWriter.start(urls[2], person, file("ruth"), false),
        reto: ({ urls, file }, person) => RustWriter.start(urls[2], person, file("reto"), true),
    },
};

/** The messages after which clients replace a room key. Small numbers keep keys on their way during kills. */
const ROTATIONS = [1, 3, 100];

function readOptions() {
    const names = [...Object.keys(NUMBERS), "clients", "grace-seconds", "keep", "judge", "sabotage"];
    const { values } = parseArgs({ options: Object.fromEntries(names.map((name) => [name, { type: "string" }])) });
    const options = { ...values, clients: values.clients?.split(",") ?? Object.keys(WRITERS) };
    for (const [name, standard] of Object.entries(NUMBERS)) options[name] = Number(values[name] ?? standard);
    const sabotages = [undefined, ...Object.keys(FORGERIES), ...(values.judge ? [] : ["archiver", "probe"])];
    const isValid =
        Object.keys(NUMBERS).every((name) => options[name] > 0) &&
        options.rooms <= NUMBERS.rooms &&
        options.clients.every((client) => client in WRITERS) &&
        sabotages.includes(options.sabotage);
    if (!isValid) throw new Error("an option has an invalid value (see --help)");
    return options;
}

class Drill {
    writers = [];
    rooms = [];
    /** The three people who sign the case. The second is a records manager. */
    reviewers = [];
    /** The errors of writers. What they have sent until then is still judged. */
    failures = [];
    encrypted = 0;
    slowestMs = 0;
    kills = { node: 0, machine: 0, archiver: 0 };

    constructor(options, folder) {
        Object.assign(this, { options, folder, cluster: new Cluster(folder) });
    }

    async setUp() {
        const { cluster, options } = this;
        await cluster.start();
        await cluster.setUpArchive(options["grace-seconds"]);
        for (const [name, role] of Object.entries({ rita: "reviewer", remo: "records-manager", rosa: "reviewer" })) {
            this.reviewers.push(await cluster.person(name));
            await cluster.command("role", "set", name, `--${role}`);
        }
        this.withholding = new Withholding(cluster, this.reviewers[1], options.sabotage === "probe");
        const starts = Object.assign({}, ...options.clients.map((client) => WRITERS[client]));
        const people = await Promise.all(Object.keys(starts).map((name) => cluster.person(name)));
        const owner = await cluster.person("olga");
        while (this.rooms.length < options.rooms) await this.createRoom(owner, people);
        for (const person of people) {
            await this.attempt(person, async () => this.writers.push(await starts[person.name](cluster, person)));
        }
    }

    attempt({ name }, work) {
        return work().catch((error) => {
            this.cluster.note(`${name} failed: ${error.stack}`);
            this.failures.push(`${name}: ${error.message}`);
        });
    }

    async createRoom(owner, members) {
        const name = `Desk ${String(this.rooms.length + 1).padStart(2, "0")}`;
        const rotation = ROTATIONS[this.rooms.length % ROTATIONS.length];
        const content = { algorithm: "m.megolm.v1.aes-sha2", rotation_period_msgs: rotation };
        const { room_id: id } = await this.cluster.call(owner, "POST", `${CLIENT}/createRoom`, {
            name,
            preset: "public_chat",
            "io.alphorn.class": "trading",
            initial_state: [{ type: "m.room.encryption", state_key: "", content }],
        });
        await Promise.all(members.map((person) => this.cluster.call(person, "POST", `${CLIENT}/join/${id}`, {})));
        this.rooms.push({ id, name });
    }

    record(version) {
        appendFileSync(join(this.folder, "sent.jsonl"), `${JSON.stringify(version)}\n`);
        if (version.kind !== "deletion") this.encrypted += 1;
    }

    /** Visits random rooms. In each, the writer sends a file or a text with edits, and sometimes deletes it. */
    async write(writer) {
        const { client, person } = writer;
        const dice = new Dice(this.options.seed, person.name);
        let number = 0;
        const nextText = () => `${person.name} ${(number += 1)} kauft ${dice.bytes(6).toString("hex")} in Zürich 株`;
        // The first two visits have every kind of action, so that short runs have them too.
        for (let visit = 0; Date.now() < this.end; visit += 1) {
            const room = dice.pick(this.rooms);
            const act = async (version, send) => {
                const [started, pause] = [Date.now(), sleep((dice.between(0, 2) * 60_000) / this.options.pace)];
                const id = await send();
                this.slowestMs = Math.max(this.slowestMs, Date.now() - started);
                const entry = { client, room: room.id, sender: person.id, ...version };
                for (const id of writer.unanswered?.splice(0) ?? []) this.record({ id, ...entry, isOptional: true });
                this.record({ id, ...entry });
                await pause;
                return id;
            };
            await writer.open(room);
            let target;
            if (visit === 0 || (visit > 1 && dice.chance(0.2))) {
                const data = dice.bytes(Math.round(2 ** dice.between(4, 19)));
                const text = `${person.name}-${visit}.bin`;
                target = await act({ kind: "file", text, sha256: sha256(data) }, () => writer.attach(text, data));
            } else {
                const text = nextText();
                target = await act({ kind: "text", text }, () => writer.say(text));
                for (let edits = visit === 1 ? 1 : dice.pick([0, 0, 0, 1, 1, 3]); edits > 0; edits -= 1) {
                    const text = nextText();
                    await act({ kind: "edit", target, text }, () => writer.edit(target, text));
                }
            }
            if (visit === 0 || dice.chance(0.25)) await act({ kind: "deletion", target }, () => writer.delete(target));
        }
    }

    /** Kills some of "node", "machine" and "archiver" at once, and starts them again some seconds later. */
    async kill(kinds, { node, logServer }, dice) {
        const { cluster } = this;
        const victims = {
            node: [node],
            machine: [node, logServer],
            archiver: this.lacksArchiver ? [] : [cluster.archiver],
        };
        const services = kinds.flatMap((kind) => victims[kind]);
        for (const kind of kinds) this.kills[kind] += Math.sign(victims[kind].length);
        cluster.note(`killing ${services.map(({ name }) => name).join(", ")}`);
        await Promise.all(services.map((service) => service.kill()));
        await sleep(dice.between(1_000, 15_000));
        for (const service of services) service.start();
        await cluster.waitUntilWhole();
        cluster.note("everything is ready");
    }

    /**
     * Lets a client withhold a key. The first time, that shows when the server notices it. Later, the machine that would
     * notice it is killed a few seconds before that.
     */
    async probe(dice) {
        const [first] = this.withholding.probes;
        const room = dice.pick(this.rooms);
        const { id, sender, storedAt, named } = await this.withholding.send(room);
        this.cluster.note(`${sender} withheld a key`);
        this.record({ id, room: room.id, sender, kind: "withheld", problem: "no_key" });
        if (first) {
            const usualMs = Math.min(first.sentAt + (await first.named) - first.storedAt, 60_000);
            await sleep(Math.max(0, storedAt + usualMs - dice.between(3_000, 6_000) - Date.now()));
            await this.kill(["machine"], this.cluster.checkingMachine(), dice);
        }
        await named;
    }

    async injectFaults() {
        const { cluster, options } = this;
        const dice = new Dice(options.seed, "faults");
        const faults = [["node"], ["machine"], ["archiver"], ["node", "archiver"], ["machine", "archiver"]];
        for (let probeAt = 0; Date.now() < this.end; ) {
            if (Date.now() >= probeAt && !this.lacksArchiver) {
                probeAt = Date.now() + options["probe-seconds"] * 1000;
                await this.probe(dice);
            }
            if (options.sabotage === "archiver" && this.end - Date.now() < options.minutes * 30_000) {
                this.lacksArchiver = true;
                await cluster.archiver.kill();
            }
            await this.kill(dice.pick(faults), dice.pick(cluster.machines), dice);
            await sleep(Math.max(0, Math.min(dice.between(0, 2000) * options["fault-seconds"], this.end - Date.now())));
        }
    }

    async run() {
        const since = Date.now();
        await this.setUp();
        console.log(`# ${this.writers.length} writers began after ${seconds(Date.now() - since)}`);
        this.end = Date.now() + this.options.minutes * 60_000;
        const write = (writer) => this.attempt(writer.person, () => this.write(writer));
        await Promise.all([this.injectFaults(), ...this.writers.map(write)]);
        const kills = Object.entries(this.kills).map(([kind, count]) => `${count} × ${kind}`);
        report(
            `the clients wrote during kills (${kills.join(", ")}), and waited at most ${seconds(this.slowestMs)}`,
            this.failures,
        );
        await this.stopWriters();
        await this.withholding.judge(this.encrypted);
        await exportCase(this.cluster, this.reviewers, this.rooms, since);
        report("no process ended by itself, panicked or was fenced", this.cluster.problems());
    }

    async stopWriters() {
        for (const writer of this.writers.splice(0)) await writer.stop(this.folder);
    }
}

async function main(options) {
    if (options.judge) return judge(resolve(options.judge), options.sabotage);
    const folder = options.keep ? resolve(options.keep) : mkdtempSync(join(tmpdir(), "archive-"));
    if (options.keep) mkdirSync(folder);
    const numbers = Object.keys(NUMBERS).map((name) => `--${name} ${options[name]}`);
    console.log(`# ${numbers.join(" ")} --clients ${options.clients} in ${folder}`);
    // matrix-js-sdk leaves some failures of its background requests unhandled, which a browser only logs.
    process.on("uncaughtException", (error) => appendFileSync(join(folder, "js-sdk.log"), `${error.stack}\n`));
    const drill = new Drill(options, folder);
    try {
        await drill.run();
    } finally {
        await drill.stopWriters();
        await drill.cluster.stop();
    }
    await judge(folder, options.sabotage);
    if (!options.keep && !process.exitCode) rmSync(folder, { recursive: true });
}

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
try {
    await main(readOptions());
} catch (error) {
    report("the drill ran to its end", [error.stack]);
}
process.exit();
