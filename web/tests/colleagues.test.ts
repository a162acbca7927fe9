import { describe, expect, it } from "vitest";
import { findColleagues, parseColleague, personLine, workLine, type Colleague } from "../src/model/colleagues.ts";
import { parseUserStatus, statusContent, STATUS_FIELD } from "../src/model/userStatus.ts";

const NOW = new Date(2026, 10, 12, 9, 0).getTime();

function colleague(username: string, name: string, department = "", role = ""): Colleague {
    const profile = { displayname: name, "io.alphorn.department": department, "io.alphorn.role": role };
    return parseColleague({ user_id: `@${username}:spital.ch`, profile, presence: "online" }, NOW)!;
}

const nadia = colleague("nadia", "Nadia Frei", "Ward 4B", "charge nurse");
const beat = colleague("beat", "Beat Lüthi", "Technical services");
const other = colleague("beat2", "Beat Lüthi");

describe("colleagues", () => {
    it("have validated profiles", () => {
        expect(nadia).toMatchObject({ name: "Nadia Frei", presence: "here", phone: "", avatar: null });
        expect(workLine(nadia)).toBe("Ward 4B, charge nurse");
        for (const bad of [null, {}, { user_id: 7 }, "x"]) expect(parseColleague(bad, NOW)).toBeNull();
        const profile = { displayname: 5, avatar_url: "https://evil.example/x.png", "io.alphorn.phone": "<b>1</b>" };
        expect(parseColleague({ user_id: "@eve:spital.ch", profile }, NOW)).toMatchObject({
            name: "eve",
            avatar: null,
            phone: "",
        });
    });

    it("are found by name, username, role and department; names come first", () => {
        const all = [beat, nadia, other, colleague("frieda", "Frieda Nad", "Ward 4B")];
        expect(findColleagues(all, "nad")[0]).toBe(nadia);
        expect(findColleagues(all, "4b nurse")).toEqual([nadia]);
        expect(findColleagues(all, "luthi")).toEqual([beat, other]);
        expect(findColleagues(all, "nobody")).toEqual([]);
        expect(findColleagues(all, " ")).toEqual(all);
    });

    it("show their username only if the name is not enough", () => {
        const all = [nadia, beat, other];
        expect(personLine(nadia, all, "spital.ch")).toBe("Ward 4B, charge nurse");
        expect(personLine(other, all, "spital.ch")).toBe("beat2");
        expect(personLine(other, [nadia, other], "spital.ch")).toBe("");
        expect(personLine(nadia, all, "other.ch")).toBe("Ward 4B, charge nurse · @nadia:spital.ch");
    });
});

describe("the status", () => {
    const surgery = { text: "In surgery", emoji: "🩺", until: NOW + 60_000, busy: true };

    it("is stored and read", () => {
        expect(parseUserStatus(statusContent(surgery), NOW)).toEqual(surgery);
        const profile = { [STATUS_FIELD]: statusContent(surgery) };
        expect(parseColleague({ user_id: "@a:b", profile }, NOW)?.status).toEqual(surgery);
    });

    it("ends by itself", () => {
        expect(parseUserStatus(statusContent(surgery), surgery.until)).toBeNull();
        expect(parseUserStatus(statusContent({ ...surgery, until: 0 }), surgery.until)).not.toBeNull();
    });

    it("ignores invalid values", () => {
        for (const bad of [null, "x", [], {}, { text: 5 }, { text: " \u202e " }])
            expect(parseUserStatus(bad, NOW)).toBeNull();
    });
});
