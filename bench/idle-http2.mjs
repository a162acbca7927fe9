#!/usr/bin/env node
// Measures the memory of many idle clients that share HTTP/2 connections, as behind a proxy. Unlike `alphorn-bench idle`,
// this needs no open file for each client.
//
//   alphorn-bench idle --clients 100000 --prepare --store FOLDER
//   bench/idle-http2.mjs PROGRAM FOLDER 100000
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";

const CLIENTS_PER_CONNECTION = 100;
const IDLE_SECONDS = 30;
const PROBES = 20;
const FILTER = encodeURIComponent('{"room":{"timeline":{"limit":1},"state":{"lazy_load_members":true}}}');

const [program, folder, count] = process.argv.slice(2);
assert(count, "usage: bench/idle-http2.mjs PROGRAM FOLDER CLIENTS");
const { logins, probe_room: probeRoom } = JSON.parse(readFileSync(`${folder}/idle-${count}.json`, "utf8"));
const config = readFileSync(`${folder}/alphorn.toml`, "utf8").replace("tls = false", "tls = true");
writeFileSync(`${folder}/http2.toml`, config);
const url = `https://${config.match(/address = "(.*)"/)[1]}`;
const server = spawn(program, ["serve", "--config", `${folder}/http2.toml`], { stdio: "ignore" });
process.on("exit", () => server.kill());

/** The number of long polls in progress. */
let waiting = 0;

async function openConnection() {
  // The server has a certificate of its own authority, and runs on this machine.
  const connection = connect(url, { rejectUnauthorized: false });
  await once(connection, "connect");
  return connection;
}

async function request({ connection, token }, method, path, body) {
  const headers = { ":method": method, ":path": `/_matrix/client/v3/${path}`, authorization: `Bearer ${token}` };
  const stream = connection.request(headers).setEncoding("utf8");
  stream.end(body && JSON.stringify(body));
  const [response] = await once(stream, "response");
  const text = (await stream.toArray()).join("");
  assert.equal(response[":status"], 200, text);
  return JSON.parse(text);
}

async function sync(client, query) {
  const since = client.since ? `&since=${encodeURIComponent(client.since)}` : "";
  const response = await request(client, "GET", `sync?${query}${since}`);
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
  console.log(`${label}: ${waiting} clients wait, ${memory}`);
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
  const connection = await openConnection();
  const next = logins.slice(clients.length, clients.length + CLIENTS_PER_CONNECTION);
  const group = next.map((login) => ({ connection, token: login.access_token }));
  await Promise.all(group.map((client) => sync(client, `timeout=0&filter=${FILTER}`)));
  // A poll that fails ends the program.
  group.forEach(pollWithoutEnd);
  clients.push(...group);
  if (clients.length % 10_000 === 0) report(`after ${Math.round(process.uptime())} s`);
}
await sleep(IDLE_SECONDS * 1000);
report("idle");
const times = [];
while (times.length < PROBES) times.push(await probe(clients[0], clients[1]));
times.sort((a, b) => a - b);
console.log(`delivery to one client: median ${times[PROBES / 2].toFixed(1)} ms, at most ${times.at(-1).toFixed(1)} ms`);
process.exit(0);
