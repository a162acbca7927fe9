// Three machines on loopback, each with a node and a log server, and the archiver. All keep their logs in one folder.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort, program, run } from "../../../web/e2e/harness.mjs";
import { LoadBalancer } from "../../../web/e2e/loadBalancer.mjs";
import { readLines, until } from "./support.mjs";

export const CLIENT = "/_matrix/client/v3";
export const SERVER_NAME = "example.org";

/** A process that can be killed and started again. */
class Service {
    /** How often it ended although nobody killed it. */
    crashes = 0;

    constructor(folder, name, command) {
        Object.assign(this, { name, command, log: join(folder, `${name}.log`) });
        process.on("exit", () => this.child?.kill("SIGKILL"));
    }

    start() {
        const [output, [path, ...words]] = [openSync(this.log, "a"), this.command];
        const child = spawn(path, words, { stdio: ["ignore", output, output] });
        closeSync(output);
        this.child = child.on("exit", () => (this.crashes += child.killed ? 0 : 1));
    }

    async kill() {
        if (this.child?.kill("SIGKILL")) await once(this.child, "exit");
    }
}

function logServer(folder, { number, logPort, routePort }, machines) {
    const config = {
        server_name: `log${number}`,
        listen: `127.0.0.1:${logPort}`,
        http: `127.0.0.1:${machines[number - 1].monitorPort}`,
        max_payload: 8 << 20,
        jetstream: { store_dir: join(folder, `log${number}`), sync_interval: "always", max_file_store: 2 ** 40 },
        cluster: {
            name: "drill",
            listen: `127.0.0.1:${routePort}`,
            routes: machines.map((other) => `nats://127.0.0.1:${other.routePort}`),
        },
    };
    const file = join(folder, `log${number}.conf`);
    writeFileSync(file, JSON.stringify(config, null, 1));
    return new Service(folder, `log${number}`, [process.env.ALPHORN_NATS_SERVER, "-c", file]);
}

function nodeConfig(folder, { number, direct }, machines, publicUrl) {
    return `server_name = "${SERVER_NAME}"
data_dir = "${join(folder, `node${number}`)}"
public_base_url = "${publicUrl}"
listeners = [{ address = "${new URL(direct).host}", tls = false }]
limits.rate_limits = false
calls.enabled = false
passwords = { memory_kib = 64, iterations = 1 }
[cluster]
nats = ${JSON.stringify(startingAt(machines, number - 1).map(({ logPort }) => `nats://127.0.0.1:${logPort}`))}
name = "drill"
node = ${number}
node_url = "${direct}"
secret = "the secret of a cluster for tests only"
`;
}

const startingAt = (list, index) => [...list.slice(index), ...list.slice(0, index)];

export class Cluster {
    machines = [];

    constructor(folder) {
        this.folder = folder;
    }

    file = (name) => join(this.folder, name);

    async start() {
        // Clients that know one address use a load balancer. Each of the three prefers another node.
        const balancers = await Promise.all([1, 2, 3].map(() => LoadBalancer.start()));
        this.urls = balancers.map(({ url }) => url);
        for (const number of [1, 2, 3]) {
            const [port, logPort, routePort, monitorPort] = await Promise.all([1, 2, 3, 4].map(freePort));
            this.machines.push({ number, direct: `http://127.0.0.1:${port}`, logPort, routePort, monitorPort });
        }
        for (const machine of this.machines) {
            const name = `node${machine.number}`;
            machine.config = this.file(`${name}.toml`);
            writeFileSync(machine.config, nodeConfig(this.folder, machine, this.machines, this.urls[2]));
            machine.node = new Service(this.folder, name, [program(), "--config", machine.config, "serve"]);
            machine.logServer = logServer(this.folder, machine, this.machines);
            machine.logServer.start();
        }
        await until("the log", () => this.command("cluster", "init", "--replicas", "3"), 1000);
        for (const { node } of this.machines) node.start();
        await this.waitUntilWhole();
        for (const [index, balancer] of balancers.entries()) {
            for (const machine of startingAt(this.machines, index)) balancer.add(machine);
        }
    }

    /** Waits until all nodes are ready and all log servers have caught up, so that another machine may fail. */
    async waitUntilWhole() {
        for (const { direct, monitorPort } of this.machines) {
            for (const url of [`http://127.0.0.1:${monitorPort}/healthz`, `${direct}/ready`]) {
                await until(url, async () => (await fetch(url)).ok);
            }
        }
    }

    async command(...words) {
        return run(program(), ["--json", "--config", this.machines[0].config, ...words]);
    }

    /** Holds the ceremony, starts archiver and journal, and defines the archived class `trading`. */
    async setUpArchive(graceSeconds) {
        const [manifest, key] = [this.file("ceremony/archive.json"), this.file("ceremony/archiver.key")];
        const officers = [..."ABCDE"].map((name) => `--officer=${name}`);
        await this.command("archive", "ceremony", "--out", this.file("ceremony"), ...officers);
        await this.command("archive", "install", manifest, ...(graceSeconds ? ["--grace-seconds", graceSeconds] : []));
        const options = ["--server", this.urls[1], "--manifest", manifest, "--key", key];
        const command = [program(), "archive", "run", ...options, "--state-dir", this.file("archiver")];
        this.archiver = new Service(this.folder, "archiver", command);
        this.archiver.start();
        mkdirSync(this.file("journal"));
        await this.command("journal", "plan", "--to", this.file("journal"), "--interval-seconds", "10");
        await until(
            "the archiver",
            async () => JSON.parse(await this.command("archive", "status")).archive.archivers[0],
        );
        await this.command("class", "save", "trading", "--name", "Trading", "--days", "3650", "--archive");
    }

    /** Creates an account, with a session that has no keys. */
    async person(name) {
        const person = { name, password: `${name}-in-the-alps`, id: `@${name}:${SERVER_NAME}` };
        const words = ["--config", this.machines[0].config, "user", "add", name, "--password-stdin"];
        await run(program(), words, person.password);
        const identifier = { type: "m.id.user", user: name };
        const login = { type: "m.login.password", identifier, password: person.password };
        const { access_token: token } = await this.call({}, "POST", `${CLIENT}/login`, login);
        return { ...person, token };
    }

    /** Asks the first node, unless the person has another address. */
    async request({ token, url = this.machines[0].direct }, method, path, body) {
        const headers = token ? { authorization: `Bearer ${token}` } : {};
        const signal = AbortSignal.timeout(600_000);
        const response = await fetch(url + path, { method, headers, body: JSON.stringify(body), signal });
        if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
        return response;
    }

    async call(...request) {
        return (await this.request(...request)).json();
    }

    /** Returns the machine that looks for missing keys. The lines of a node's log begin with the time. */
    checkingMachine() {
        const since = ({ node }) =>
            readLines(node.log).findLast((line) => /acquired lease.*"archive"/.test(line)) ?? "";
        return this.machines.reduce((latest, other) => (since(other) > since(latest) ? other : latest));
    }

    /** Writes a line to the file `faults.log`, with which the other logs can be read. */
    note(text) {
        appendFileSync(this.file("faults.log"), `${new Date().toISOString()} ${text}\n`);
    }

    get services() {
        return [...this.machines.flatMap(({ node, logServer }) => [node, logServer]), this.archiver].filter(Boolean);
    }

    /** Returns what no kill excuses. */
    problems() {
        return this.services.flatMap(({ name, crashes, log }) => [
            ...(crashes > 0 ? [`${name} ended by itself`] : []),
            ...readLines(log).filter((line) => /panicked|\bfenc/.test(line)),
        ]);
    }

    async stop() {
        await Promise.all(this.services.map((service) => service.kill()));
    }
}
