// Which account each line of an imported list gets.
import { describe, expect, test } from "vitest";
import type { AdminApi } from "../src/client/admin/admin.ts";
import { importPeople, NEW_ACCOUNT, previewImport } from "../src/client/admin/peopleImport.ts";
import { toList } from "../src/model/admin/import/list.ts";
import { readPeople, type ImportedPerson } from "../src/model/admin/import/people.ts";
import { parseTable } from "../src/model/admin/import/table.ts";

const FIELDS = ["display_name", "department", "role", "site", "phone", "email"] as const;

/** Follows the rules of `POST /people/import` for accounts that were imported. */
class Server {
    readonly accounts = new Map<string, ImportedPerson>();
    readonly closed = new Set<string>();
    /** How many people were sent, also in dry runs. */
    received = 0;

    #resolve(person: ImportedPerson): string | null {
        if (!person.suggested) return person.username;
        for (let number = 1, skip = person.skip; number <= 200; number++) {
            const username = person.username + (number === 1 ? "" : number);
            const account = this.accounts.get(username) ?? person;
            const field = account.email && person.email ? "email" : "display_name";
            if (account[field]!.toLowerCase() === person[field]!.toLowerCase() && skip-- === 0) return username;
        }
        return null;
    }

    #plan(sent: ImportedPerson) {
        const refused = (problem: string) => ({
            username: null,
            user_id: null,
            effect: "refused",
            changes: [],
            problem,
        });
        if (sent.phone === "ask") return refused("invalid_phone");
        const person = { ...sent, phone: sent.phone?.replace(/^41/, "+41") ?? null };
        const username = this.#resolve(person);
        if (!username || this.closed.has(username)) return refused(username ? "former_person" : "username_taken");
        const account = this.accounts.get(username);
        const changes = FIELDS.filter((field) => account && person[field] && person[field] !== account[field]);
        const effect = !account ? "created" : changes.length > 0 ? "changed" : "unchanged";
        return { username, user_id: `@${username}:here`, phone: person.phone, effect, changes, problem: null };
    }

    call(_method: string, _path: string, { body }: { body: { people: ImportedPerson[]; dry_run?: boolean } }) {
        expect(body.people.length).toBeLessThanOrEqual(200);
        this.received += body.people.length;
        const people = body.people.map((person) => this.#plan(person));
        for (const [at, { username }] of people.entries()) {
            if (username && !body.dry_run) this.accounts.set(username, body.people[at]!);
        }
        return Promise.resolve({ people, new_groups: [] });
    }

    /** Imports a list. Returns the username or the problem of each line. */
    async import(text: string, answers: Record<number, string> = {}, onProgress = (_done: number) => {}) {
        const admin = this as unknown as AdminApi;
        const { rows, columns } = toList("", parseTable(text));
        const given = new Map(Object.entries(answers).map(([line, answer]) => [Number(line), answer]));
        const { lines } = await previewImport(admin, readPeople(rows, columns, true), () => {}, given);
        expect(await importPeople(admin, lines, onProgress)).toEqual([]);
        return lines.map(({ person, problem }) => problem ?? person.username);
    }
}

const annas = (...rows: string[]): string =>
    `Name;Team;Mobile;Mail\n${rows.map((row) => `Anna Meier;${row}`).join("\n")}`;

async function serverWith(list: string): Promise<Server> {
    const server = new Server();
    await server.import(list);
    return server;
}

describe("namesakes", () => {
    test.each([
        ["are sorted differently", ["HR;2", "ER;1"], ["a.meier2", "a.meier"]],
        ["are listed alone", ["HR;2"], ["a.meier2"]],
        ["get a colleague", ["IT;3", "HR;2", "ER;1"], ["a.meier3", "a.meier2", "a.meier"]],
        ["move to the same department", ["HR;2", "HR;1"], ["a.meier2", "a.meier"]],
        ["get new numbers", ["HR;4", "ER;3"], ["a.meier2", "a.meier"]],
        ["get addresses", ["HR;2;x@example.org", "ER;1;y@example.org"], ["a.meier2", "a.meier"]],
        ["swap departments or numbers", ["HR;1", "ER;2"], ["namesake", "namesake"]],
        ["may have been replaced", ["IT;3", "HR;2"], ["namesake", "a.meier2"]],
        ["have no details", [";"], ["namesake"]],
        ["have a line with an error", ["ER;ask", "ER;3"], ["invalid_phone", "namesake"]],
    ])("keep their accounts or cause a question if they %s", async (_, rows, expected) => {
        const server = await serverWith(annas("ER;1", "HR;2"));
        expect(await server.import(annas(...rows))).toEqual(expected);
    });

    test("get the accounts that the administrator chooses, each only once", async () => {
        const server = await serverWith(annas("ER;1", "HR;2"));
        const answers = { 2: NEW_ACCOUNT, 3: "@a.meier2:here", 4: "@a.meier2:here" };
        expect(await server.import(annas("ER;1", "IT;3", "IT;4"), answers)).toEqual([
            "a.meier3",
            "a.meier2",
            "duplicate",
        ]);
        expect(server.accounts.get("a.meier2")!.department).toBe("IT");
    });

    test("do not inherit an account when one of them has left", async () => {
        const server = await serverWith(annas("ER;1", "HR;2"));
        server.closed.add("a.meier");
        expect(await server.import(annas("ER;"))).toEqual(["namesake"]);
        expect(await server.import(annas("ER;1", "HR;2"))).toEqual(["former_person", "a.meier2"]);
    });

    test("are distinguished by their sign-in addresses", async () => {
        const [one, two] = ["Anna Meier;anna@example.org", "Anna Meier;anna2@example.org"];
        const server = await serverWith(`Name;UPN\n${two}\n${one}`);
        expect(await server.import(`Name;UPN\n${one}\n${two}`)).toEqual(["anna", "anna2"]);
        const other = await serverWith("Name;UPN;Team\nAnna Meier;anna.meier@example.org;ER");
        expect(await other.import("Name;UPN;Team\nAnna Meier;anna.meier2@example.org;HR")).toEqual(["namesake"]);
    });
});

test("the only person with a name can change department or number, but both is a question", async () => {
    const server = await serverWith(annas("ER;1"));
    expect(await server.import(annas("HR;1"))).toEqual(["a.meier"]);
    expect(await server.import(annas("HR;2"))).toEqual(["a.meier"]);
    expect(await server.import(annas("IT;3"))).toEqual(["namesake"]);
});

test("an account with the name as an earlier list wrote it is found", async () => {
    const server = await serverWith("Name\nMeier Anna");
    expect(await server.import("Name Vorname\nMeier Anna")).toEqual(["m.anna"]);
    expect([...server.accounts.values()].map((one) => one.display_name)).toEqual(["Anna Meier"]);
});

test("lines that repeat a person, or may do so, create no second account", async () => {
    const mails = annas(";;anna@example.org", ";;anna@other.example", ";;ANNA@example.org");
    expect(await new Server().import(mails)).toEqual(["anna", "anna2", "duplicate"]);
    expect(await new Server().import("Name;Login\nBeat;beat\nBerta;beat")).toEqual([
        "shared_username",
        "shared_username",
    ]);
    expect(await new Server().import(annas("ER;1", "HR;1"))).toEqual(["a.meier", "possible_duplicate"]);
    const numbers = "Name;Team;Personalnummer\nA Bo;ER;1\nA Bo;ER;2\nA Bo;HR;01";
    expect(await new Server().import(numbers)).toEqual(["a.bo", "a.bo2", "duplicate"]);
    const shared = "Name;Mail\nA Bo;ward@example.org\nC Do;ward@example.org";
    expect(await new Server().import(shared)).toEqual(["shared_email", "shared_email"]);
});

test("a number is imported as the server has repaired it", async () => {
    const server = await serverWith(annas("ER;41795550102"));
    expect(server.accounts.get("a.meier")!.phone).toBe("+41795550102");
});

test("the import reports its progress, and has nothing to do the second time", async () => {
    const list = `Name\n${Array.from({ length: 60 }, (_, at) => `Person ${at}`).join("\n")}`;
    const server = new Server();
    const progress: number[] = [];
    await server.import(list, {}, (done) => progress.push(done));
    await server.import(list, {}, (done) => progress.push(done));
    expect(progress).toEqual([0, 25, 50, 60, 0]);
});

test("the cost per person does not grow when everybody has the same suggested username", async () => {
    for (const length of [150, 1500]) {
        const list = `Name\n${Array.from({ length }, (_, at) => `Anna${at} Meier`).join("\n")}`;
        const server = new Server();
        const usernames = await server.import(list);
        expect(server.accounts.size).toBe(length);
        expect(server.received).toBeLessThanOrEqual(4 * length);
        expect(await server.import(list)).toEqual(usernames);
    }
});

test("accounts keep the usernames that version 1.1 gave them, and new ones get the whole surname", async () => {
    const names = ["Lamine N'Diaye", "Anna von Arx", "Eva Meier-Roth"];
    const former = ["l.diaye", "a.arx", "e.roth"];
    const list = `Name;Team\n${names.map((name) => `${name};ICU`).join("\n")}`;
    const server = await serverWith(`Name;Username\n${names.map((name, at) => `${name};${former[at]}`).join("\n")}`);

    expect(await server.import(list)).toEqual(former);
    expect(server.accounts.size).toBe(names.length);
    expect(await new Server().import(list)).toEqual(["l.ndiaye", "a.vonarx", "e.meier-roth"]);
});
