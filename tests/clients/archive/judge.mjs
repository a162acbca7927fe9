// Compares an export with `sent.jsonl`, in which the senders have recorded what they did. It asks no server.
import { appendFileSync, cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { program, run } from "../../../web/e2e/harness.mjs";
import { SERVER_NAME } from "./cluster.mjs";
import { readLines, report, sha256 } from "./support.mjs";

const FIELDS = ["room", "sender", "kind", "target", "text", "sha256", "problem"];

const summary = (version) => JSON.stringify(version, FIELDS);

/** Everything but state and the notices of the archive must have been sent by a writer. */
const isWritten = ({ event }) => event.state_key === undefined && event.sender !== `@archive:${SERVER_NAME}`;

/** Describes a line of the export as a sender would have recorded it. */
function describe(folder, { room_id: room, event_id: id, event, decrypted, file, problem }) {
    const common = { id, room, sender: event.sender, problem: problem ?? undefined };
    if (event.type === "m.room.redaction") {
        const { redacts, reason } = event.content;
        return { ...common, id: reason || id, kind: "deletion", target: redacts ?? event.redacts };
    }
    if (event.type !== "m.room.encrypted") return { ...common, kind: `unencrypted ${event.type}` };
    if (!decrypted) return { ...common, kind: "withheld" };
    const { content } = decrypted;
    const relation = event.content["m.relates_to"];
    if (relation?.rel_type === "m.replace") {
        return { ...common, kind: "edit", target: relation.event_id, text: content["m.new_content"]?.body };
    }
    if (!file) return { ...common, kind: "text", text: content.body };
    return { ...common, kind: "file", text: content.body, sha256: sha256(readFileSync(join(folder, file))) };
}

function compare(sent, exported) {
    const expected = new Map(sent.map((version, index) => [version.id, { version, index }]));
    const [seen, latest, problems] = [new Set(), new Map(), []];
    if (expected.size !== sent.length) problems.push("the server gave two versions the same event id");
    for (const found of exported) {
        const [{ version, index }, writer] = [expected.get(found.id) ?? {}, `${found.room} ${found.sender}`];
        if (!version) problems.push(`nobody sent ${found.id}: ${summary(found)}`);
        else if (seen.has(found.id)) problems.push(`twice: ${summary(found)}`);
        else if (summary(found) !== summary(version)) problems.push(`${summary(found)}, not ${summary(version)}`);
        else if (!version.isOptional && index < latest.get(writer)) problems.push(`too late: ${summary(found)}`);
        seen.add(found.id);
        if (version && !version.isOptional) latest.set(writer, index);
    }
    const missing = sent.filter(({ id, isOptional }) => !seen.has(id) && !isOptional);
    return [...problems, ...missing.map((version) => `missing: ${summary(version)}`)];
}

/** Changes of an export. They get the lines of `events.jsonl`, and the index of an edit or of a file. */
export const FORGERIES = {
    remove: (lines, at) => lines.splice(at, 1),
    double: (lines, at) => lines.splice(at, 0, lines[at]),
    swap: (lines, at) => lines.unshift(...lines.splice(at, 1)),
    text: (lines, at) => (lines[at].decrypted.content["m.new_content"].body += "."),
    file: (lines, at, folder) => appendFileSync(join(folder, lines[at].file), "."),
};

/** Returns the path of a changed copy. */
function forge(original, name) {
    const copy = `${original}-forged`;
    rmSync(copy, { recursive: true, force: true });
    cpSync(original, copy, { recursive: true });
    const texts = new Map(readLines(join(copy, "events.jsonl")).map((text) => [JSON.parse(text), text]));
    const lines = [...texts.keys()];
    const at = lines.findLastIndex((line) => (name === "file" ? line.file : line.decrypted?.content["m.new_content"]));
    const changed = name === "text" && lines[at];
    FORGERIES[name](lines, at, copy);
    const format = (line) => `${line === changed ? JSON.stringify(line) : texts.get(line)}\n`;
    writeFileSync(join(copy, "events.jsonl"), lines.map(format).join(""));
    return copy;
}

/** Prints the number of versions by client and kind. Returns the kinds that a client never sent. */
function count(sent) {
    return [...new Set(sent.map(({ client }) => client))].filter(Boolean).flatMap((client) => {
        const counts = ["text", "edit", "deletion", "file"].map((kind) => {
            return [kind, sent.filter((version) => version.client === client && version.kind === kind).length];
        });
        console.log(`# ${client}: ${counts.map(([kind, number]) => `${number} × ${kind}`).join(", ")}`);
        return counts.filter(([, number]) => number === 0).map(([kind]) => `${client} sent no ${kind}`);
    });
}

export async function judge(folder, sabotage) {
    const [original, trust] = [join(folder, "export"), join(folder, "trust.json")];
    const path = sabotage in FORGERIES ? forge(original, sabotage) : original;
    const sent = readLines(join(folder, "sent.jsonl")).map((line) => JSON.parse(line));
    const acknowledged = sent.filter(({ isOptional }) => !isOptional);
    const lines = readLines(join(path, "events.jsonl")).map((line) => JSON.parse(line));
    const exported = lines.filter(isWritten).map((line) => describe(path, line));
    report("every client wrote, edited, deleted and sent files", count(acknowledged));
    const rooms = new Set(sent.map(({ room }) => room)).size;
    report(
        `the export has the ${acknowledged.length} versions in ${rooms} rooms once and in order`,
        compare(sent, exported),
    );
    const problems = (...command) =>
        run(...command).then(
            () => [],
            (error) => [error.message.trim()],
        );
    report("Alphorn verifies the export", await problems(program(), ["case", "verify", path, "--trust", trust]));
    report("the script verifies the export", await problems("python3", [join(path, "verify.py"), path, trust]));
}
