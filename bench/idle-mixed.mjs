#!/usr/bin/env node
// Measures the memory of more idle clients than a process can open files. The first clients share HTTP/2 connections with TLS,
// as behind a proxy. The last ones have a plain HTTP/1.1 connection each, as in `alphorn-bench idle`.
//
//   alphorn-bench idle --clients 100000 --prepare --store FOLDER
//   bench/idle-mixed.mjs PROGRAM FOLDER 100000 18000 [online|offline]
//
// The last argument is the presence that the clients set.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { Agent, request as requestHttp1 } from "node:http";
import { connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";

const CLIENTS_PER_CONNECTION = 100;
const CLIENTS_PER_ADDRESS = 1_000;
/** Longer than a long poll, so that each client has renewed it. */
const IDLE_SECONDS = 130;
const PROBES = 20;
const FILTER = encodeURIComponent('{"room":{"timeline":{"limit":1},"state":{"lazy_load_members":true}}}');

const [program, folder, count, separateCount, presence = "online"] = process.argv.slice(2);
assert(separateCount, "usage: bench/idle-mixed.mjs PROGRAM FOLDER CLIENTS CLIENTS_WITH_OWN_CONNECTION [online|offline]");
const { logins, probe_room: probeRoom } = JSON.parse(readFileSync(`${folder}/idle-${count}.json`, "utf8"));
const config = readFileSync(`${folder}/alphorn.toml`, "utf8");
const port = config.match(/address = ".*:(\d+)"/)[1];
const [plainUrl, tlsAddress] = [`http://127.0.0.1:${port}`, `127.0.1.1:${port}`];
writeFileSync(`${folder}/mixed.toml`, `${config}\n[[listeners]]\naddress = "${tlsAddress}"\ntls = true\n`);
const server = spawn(program, ["serve", "--config", `${folder}/mixed.toml`], { stdio: "ignore" });
process.on("exit", () => server.kill());

/** The number of long polls in progress. */
let waiting = 0;
/** The number of requests that the server has asked to repeat. */
let refused = 0;

async function openConnection() {
  // The server has a certificate of its own authority, and runs on this machine.
  const connection = connect(`https://${tlsAddress}`, { rejectUnauthorized: false });
  await once(connection, "connect");
  return connection;
}

async function request({ connection, agent, token }, method, endpoint, body) {
  const [path, headers] = [`/_matrix/client/v3/${endpoint}`, { authorization: `Bearer ${token}` }];
  const stream = agent
    ? requestHttp1(plainUrl + path, { agent, method, headers })
    : connection.request({ ":method": method, ":path": path, ...headers });
  stream.end(body && JSON.stringify(body));
  const [response] = await once(stream, "response");
  const text = Buffer.concat(await (agent ? response : stream).toArray()).toString();
  const status = agent ? response.statusCode : response[":status"];
  if (status === 429) {
    refused++;
    await sleep(JSON.parse(text).retry_after_ms);
    return request({ connection, agent, token }, method, endpoint, body);
  }
  assert.equal(status, 200, text);
  return JSON.parse(text);
}

async function sync(client, query) {
  const since = client.since ? `&since=${encodeURIComponent(client.since)}` : "";
  const response = await request(client, "GET", `sync?set_presence=${presence}&${query}${since}`);
  client.since = response.next_batch;
  return response;
}

async function pollWithoutEnd(client) {
  for (;;) {
    waiting++;
    const response = await sync(client, "timeout=600000");
    waiting--;
    client.onResponse?.(response);
  }
}

function report(label) {
  const status = readFileSync(`/proc/${server.pid}/status`, "utf8");
  const megabytes = (name) => Math.round(status.match(new RegExp(`${name}:\\s+(\\d+)`))[1] * 1.024e-3);
  const memory = `${megabytes("VmRSS")} MB resident, ${megabytes("RssAnon")} MB anonymous, peak ${megabytes("VmHWM")} MB`;
  console.log(`${label}: ${waiting} clients wait, ${refused} requests refused, ${memory}`);
}

/** Returns the milliseconds from sending a message until a waiting client has it. */
async function probe(reader, writer) {
  const [body, start] = [crypto.randomUUID(), performance.now()];
  const received = new Promise((resolve) => {
    reader.onResponse = (response) => JSON.stringify(response).includes(body) && resolve(performance.now() - start);
  });
  await request(writer, "PUT", `rooms/${encodeURIComponent(probeRoom)}/send/m.room.message/${body}`, { msgtype: "m.text", body });
  return received;
}

while (!(await openConnection().catch(() => null))) {
  assert.equal(server.exitCode, null, "the server did not start");
  await sleep(200);
}
report("at the start");
const clients = [];
while (clients.length < logins.length) {
  const separateIndex = clients.length - (count - separateCount);
  const localAddress = `127.0.0.${2 + Math.floor(separateIndex / CLIENTS_PER_ADDRESS)}`;
  const transport = separateIndex < 0 ? { connection: await openConnection() } : { agent: new Agent({ keepAlive: true, localAddress }) };
  const next = logins.slice(clients.length, clients.length + CLIENTS_PER_CONNECTION);
  const group = next.map((login) => ({ ...transport, token: login.access_token }));
  await Promise.all(group.map((client) => sync(client, `timeout=0&filter=${FILTER}`)));
  // A poll that fails ends the program.
  group.forEach(pollWithoutEnd);
  clients.push(...group);
  if (clients.length % 10_000 === 0 || clients.length === count - separateCount) report(`after ${Math.round(process.uptime())} s`);
}
await sleep(IDLE_SECONDS * 1000);
report("idle");
const times = [];
while (times.length < PROBES) times.push(await probe(clients[0], clients[1]));
times.sort((a, b) => a - b);
console.log(`delivery to one client: median ${times[PROBES / 2].toFixed(1)} ms, at most ${times.at(-1).toFixed(1)} ms`);
process.exit(0);
