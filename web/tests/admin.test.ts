import { describe, expect, it } from "vitest";
import { expandPath } from "../src/client/admin/admin.ts";
import { PagedList } from "../src/client/admin/pagedList.ts";
import { auditDetails, auditName, periodStart } from "../src/model/admin/audit.ts";
import { formatBytes, formatCount, shortHash } from "../src/model/admin/format.ts";
import {
    isDiskNearlyFull,
    diskUsage,
    nodeHealth,
    clusterState,
    withSites,
    type ServerNode,
} from "../src/model/admin/serverHealth.ts";
import {
    isValidUsername,
    invitationLink,
    generatePassword,
    accountLabels,
    mayRestrict,
    passwordLink,
} from "../src/model/admin/accounts.ts";
import { tokenState, parseLimit } from "../src/model/admin/tokens.ts";
import { settingsChange, toSettingsForm, validateSettingsForm } from "../src/model/admin/settings.ts";
import { phoneUrl, splitAtPhone, parseOrganisation } from "../src/model/organisation.ts";
import { proposeUsername } from "../src/model/admin/usernames.ts";

const account = {
    administrator: false,
    deactivated: false,
    guest: false,
    has_password: true,
    invitation_expires_at_ms: null,
    locked: false,
    suspended: false,
    application_service: null,
};

describe("accounts", () => {
    it("are labelled only if there is something unusual", () => {
        expect(accountLabels(account, 0)).toEqual([]);
        expect(accountLabels({ ...account, locked: true, administrator: true }, 0)).toEqual([
            "locked",
            "administrator",
        ]);
        expect(accountLabels({ ...account, deactivated: true, locked: true }, 0)).toEqual(["closed"]);
    });

    it("distinguish valid and expired invitations", () => {
        const invited = { ...account, has_password: false, invitation_expires_at_ms: 100 };
        expect(accountLabels(invited, 99)).toEqual(["invited"]);
        expect(accountLabels(invited, 100)).toEqual(["shut"]);
        expect(accountLabels({ ...account, has_password: false, guest: true }, 0)).toEqual(["guest"]);
    });

    it("cannot be restricted if the server would refuse it", () => {
        expect(mayRestrict(account, false)).toBe("yes");
        expect(mayRestrict(account, true)).toBe("own");
        expect(mayRestrict({ ...account, administrator: true }, false)).toBe("administrator");
        expect(mayRestrict({ ...account, administrator: true, deactivated: true }, true)).toBe("closed");
    });

    it.each([
        ["Lamine N'Diaye", "l.ndiaye"],
        ["Lamine N’Diaye", "l.ndiaye"],
        ["Lamine N´Diaye", "l.ndiaye"],
        ["N'Golo Kanté", "n.kante"],
        ["Gina D' Angelo", "g.dangelo"],
        ["Seán Ó Briain", "s.obriain"],
        ["Anna von Arx", "a.vonarx"],
        ["Piet van der Berg", "p.vanderberg"],
        ["Maria dos Santos", "m.dossantos"],
        ["Jean de L’Isle", "j.delisle"],
        ["Le Thi", "l.thi"],
        ["John D. Miller", "j.miller"],
        ["Anna Maria Meier", "a.meier"],
        ["Eva Müller‑Roth", "e.mueller-roth"],
        ["Jean-Pierre Dupont", "j.dupont"],
        ["Soﬁa Graﬁ", "s.grafi"],
        ["Þóra Guðmundsdóttir", "t.gudmundsdottir"],
        ["Hans Bach\u00admann", "h.bachmann"],
        ["Prof. Dr. med. Anna Meier", "a.meier"],
        ["M. Dupont", "m.dupont"],
        ["John Smith Jr.", "j.smith"],
        ["Amartya Sen", "a.sen"],
        ["Anna Meier (ICU)", "a.meier"],
    ])("keep the whole surname of %s in the username", (name, username) => {
        expect(proposeUsername(name)).toBe(username);
    });

    it("get valid usernames", () => {
        expect(proposeUsername("Dr. Elif Yalçın")).toBe("e.yalcin");
        expect(proposeUsername("Chiara Pedretti")).toBe("c.pedretti");
        expect(proposeUsername("Jürg Straßer")).toBe("j.strasser");
        expect(proposeUsername("Admin")).toBe("admin");
        expect(proposeUsername("   ")).toBe("");
        expect(isValidUsername("c.pedretti")).toBe(true);
        expect(isValidUsername("Chiara P")).toBe(false);
        expect(isValidUsername("")).toBe(false);
    });

    it("get passwords without similar characters, all equally likely", () => {
        let next = 0;
        const made = generatePassword((into) =>
            into.map(() => {
                next = (next + 37) % 256;
                return next;
            }),
        );
        expect(made).toMatch(/^([abcdefghjkmnpqrstuvwxyz2-9]{4}-){3}[abcdefghjkmnpqrstuvwxyz2-9]{4}$/);
        // Bytes above 247 would make the first letters more likely.
        const high = [255, 250, 248, 0];
        let at = 0;
        expect(generatePassword((into) => into.map(() => high[at++ % 4]!), 1)).toBe("aaaa");
    });

    it("use this page's address if none is configured", () => {
        expect(invitationLink("https://chat.example/#/invitation/x", "x", "https://b")).toBe(
            "https://chat.example/#/invitation/x",
        );
        expect(invitationLink(null, "a/b", "https://b")).toBe("https://b/#/invitation/a%2Fb");
        expect(passwordLink("https://chat.example/#/invitation/x")).toBe("https://chat.example/#/password/x");
    });
});

describe("registration tokens", () => {
    it("say why they are not valid", () => {
        const token = { expires_at_ms: null, used: 0, uses_allowed: null, valid: true };
        expect(tokenState(token, 5)).toBe("good");
        expect(tokenState({ ...token, expires_at_ms: 5, valid: false }, 5)).toBe("ended");
        expect(tokenState({ ...token, used: 3, uses_allowed: 3, valid: false }, 5)).toBe("used-up");
        expect(tokenState({ ...token, valid: false }, 5)).toBe("off");
    });

    it("accept limits as they are typed", () => {
        expect(parseLimit(" ")).toBeNull();
        expect(parseLimit("1’000")).toBe(1000);
        for (const wrong of ["0", "-1", "2.5", "many", "1000001", "12345678"])
            expect(parseLimit(wrong)).toBeUndefined();
    });
});

describe("the audit log", () => {
    it("selects the text of an action by its details", () => {
        expect(auditName({ action: "people.lock", details: { locked: true } })).toBe("people.lock");
        expect(auditName({ action: "people.lock", details: { locked: false } })).toBe("people.lock/not");
        expect(auditName({ action: "people.log_out", details: { device: "ABC" } })).toBe("people.log_out");
        expect(auditName({ action: "people.log_out", details: {} })).toBe("people.log_out/not");
        expect(auditName({ action: "new.thing", details: {} })).toBe("new.thing");
    });

    it("shows details without those that the text contains", () => {
        expect(
            auditDetails({
                action: "people.lock",
                details: { locked: true, hasMore: { deep: 1, deeper: { no: 1 } }, list: ["a", "b", {}] },
            }),
        ).toEqual([
            { name: "deep", value: 1 },
            { name: "list", value: "a, b" },
        ]);
        expect(auditDetails({ action: "people.log_out", details: { device: "ABC" } })).toEqual([
            { name: "device", value: "ABC" },
        ]);
    });

    it("computes the beginning of a period", () => {
        expect(periodStart("all", 1e9)).toBeUndefined();
        expect(periodStart("day", 1e9)).toBe(1e9 - 86_400_000);
    });
});

describe("formats and paths", () => {
    it("format sizes and hashes", () => {
        expect(formatBytes(0, "en")).toBe("0\u00a0B");
        expect(formatBytes(41_200_000, "en")).toBe("41.2\u00a0MB");
        expect(formatBytes(41_200_000, "fr")).toBe("41,2\u00a0Mo");
        expect(formatCount(1_000_000, "de")).toMatch(/^1['’]000['’]000$/);
        expect(formatBytes(999_600, "en")).toBe("1\u00a0MB");
        expect(shortHash("b2c94410a6e358fd99")).toBe("b2c9 4410 a6e3 58fd");
    });

    it("escape each value as a single segment", () => {
        expect(expandPath("/people/{user_id}/devices/{device_id}", { user_id: "@a/b:c", device_id: "x?y" })).toBe(
            "/people/%40a%2Fb%3Ac/devices/x%3Fy",
        );
    });
});

describe("paginated lists", () => {
    it("skip empty pages, and stop at the last one", async () => {
        const asked: (string | undefined)[] = [];
        const pages: Record<string, { entries: number[]; next: string | null }> = {
            start: { entries: [], next: "a" },
            a: { entries: [1], next: "b" },
            b: { entries: [2], next: null },
        };
        const list = new PagedList<number>((from) => {
            asked.push(from);
            return Promise.resolve(pages[from ?? "start"]!);
        });
        await list.load();
        expect(asked).toEqual([undefined, "a", "b"]);
        expect(list.getSnapshot()).toMatchObject({ rows: [1, 2], hasMore: false, state: "ready" });
        await list.loadMore();
        expect(asked).toHaveLength(3);
    });

    it("keep their rows when a page fails, and continue from there", async () => {
        let fails = false;
        const page = Array.from({ length: 20 }, (_, row) => row);
        const list = new PagedList<number>((from) =>
            fails
                ? Promise.reject(new TypeError("gone"))
                : Promise.resolve({ entries: page, next: from ? null : "second" }),
        );
        await list.load();
        fails = true;
        await list.loadMore();
        expect(list.getSnapshot()).toMatchObject({ state: "failed", failure: "offline", hasMore: true });
        expect(list.getSnapshot().rows).toHaveLength(20);
        fails = false;
        await list.loadMore();
        expect(list.getSnapshot()).toMatchObject({ state: "ready", hasMore: false });
        expect(list.getSnapshot().rows).toHaveLength(40);
    });

    it("ignore outdated responses", async () => {
        const answers: ((page: { entries: string[]; next: null }) => void)[] = [];
        const list = new PagedList<string>(() => new Promise((resolve) => answers.push(resolve)));
        const first = list.load();
        const second = list.load();
        answers[1]!({ entries: ["new"], next: null });
        await second;
        answers[0]!({ entries: ["old"], next: null });
        await first;
        expect(list.getSnapshot().rows).toEqual(["new"]);
    });
});

const node = (number: number, more: Partial<ServerNode> = {}): ServerNode => ({
    node: number,
    url: null,
    ready: true,
    here: number === 1,
    applied: 10_000,
    behind: 0,
    version: "0.4.2",
    heard_ms_ago: 500,
    site: "",
    standby: null,
    ...more,
});

describe("cluster health", () => {
    it("reports the most severe problem", () => {
        const is = (...nodes: ServerNode[]) => clusterState(nodes).kind;
        expect(is(node(1))).toBe("alone");
        expect(is(node(1), node(2), node(3))).toBe("all");
        expect(is(node(1), node(2), node(3, { heard_ms_ago: 20_000 }))).toBe("silent");
        expect(is(node(1), node(2, { heard_ms_ago: 20_000 }), node(3, { ready: false }))).toBe("last");
        expect(is(node(1, { ready: false }))).toBe("none");
        expect(is(node(1), node(2), node(3, { behind: 2653 }))).toBe("behind");
        expect(is(node(1), node(2), node(3, { behind: 20 }))).toBe("all");
        expect(is(node(1), node(2, { version: "0.4.1" }))).toBe("versions");
    });

    it("ignores standby sites when counting nodes", () => {
        const standby = node(4, { site: "Seeburg", ready: false, standby: { lag: 12, heard_s_ago: 1 } });
        expect(nodeHealth(standby)).toBe("good");
        expect(clusterState([node(1), standby]).kind).toBe("alone");
        expect(clusterState([node(1, { ready: false }), standby]).kind).toBe("none");
        expect(clusterState([node(1), node(2), { ...standby, standby: { lag: 12, heard_s_ago: 400 } }]).kind).toBe(
            "standby-late",
        );
    });

    it("recognises a full disk, and an unknown one", () => {
        expect(isDiskNearlyFull({ free_bytes: 4, total_bytes: 100 })).toBe(true);
        expect(isDiskNearlyFull({ free_bytes: 50, total_bytes: 100 })).toBe(false);
        expect(isDiskNearlyFull({ free_bytes: null, total_bytes: 100 })).toBe(false);
        expect(diskUsage({ free_bytes: 25, total_bytes: 100 })).toBe(0.75);
    });

    it("adds sites by node number, and validates them", () => {
        const told = {
            nodes: [
                { node: 1, site: "Hochmatt", standby: { lag: 3, heard_s_ago: 2 } },
                null,
                { node: 2, site: 7, standby: "x" },
            ],
        };
        const [one, two, three] = withSites([{ node: 1 }, { node: 2 }, { node: 3 }], told);
        expect(one).toEqual({ node: 1, site: "Hochmatt", standby: { lag: 3, heard_s_ago: 2 } });
        expect([two, three]).toEqual([2, 3].map((number) => ({ node: number, site: "", standby: null })));
        expect(withSites([{ node: 1 }], "no")).toHaveLength(1);
    });
});

describe("settings", () => {
    const kept = {
        registration_mode: "token" as const,
        organisation_name: "Spital",
        emergency_phone: null,
        emergency_channel: null,
        message_of_the_day: null,
        upload_bytes_max: 104_857_600,
        message_lifetime_default_ms: null,
    };

    it("send only changes; empty fields reset to the configuration", () => {
        const form = toSettingsForm(kept);
        expect(settingsChange(kept, form)).toEqual({});
        expect(settingsChange(kept, { ...form, phone: " 4400 " })).toEqual({ emergency_phone: "4400" });
        expect(settingsChange(kept, { ...form, name: " ", uploadMb: "" })).toEqual({
            organisation_name: null,
            upload_bytes_max: null,
        });
        expect(settingsChange(kept, { ...form, uploadMb: "50" })).toEqual({ upload_bytes_max: 50_000_000 });
        expect(settingsChange(kept, { ...form, lifetimeDays: "30" })).toEqual({
            message_lifetime_default_ms: 30 * 86_400_000,
        });
        expect(settingsChange(kept, { ...form, storageMb: "5000" })).toEqual({
            media_bytes_per_user_max: 5_000_000_000,
        });
        const small = { ...kept, media_bytes_per_user_max: 5_000_000_000 };
        expect(settingsChange(small, { ...toSettingsForm(small), storageMb: "" })).toEqual({
            media_bytes_per_user_max: 0,
        });
        const limited = { ...kept, message_lifetime_default_ms: 90 * 86_400_000 };
        expect(settingsChange(limited, { ...toSettingsForm(limited), lifetimeDays: "" })).toEqual({
            message_lifetime_default_ms: null,
        });
    });

    it("report values that the server would refuse", () => {
        const form = toSettingsForm(kept);
        expect(validateSettingsForm(form)).toEqual({});
        expect(validateSettingsForm({ ...form, phone: "+41 44 400 44 00", channel: "#urgence:example.org" })).toEqual(
            {},
        );
        expect(
            validateSettingsForm({
                ...form,
                phone: "ask Anna",
                channel: "urgence here",
                uploadMb: "-5",
                lifetimeDays: "0",
            }),
        ).toEqual({ phone: true, channel: true, uploadMb: true, lifetimeDays: true });
        expect(validateSettingsForm({ ...form, phone: "+ -" })).toEqual({ phone: true });
    });
});

describe("information about the organisation", () => {
    it("is validated", () => {
        expect(
            parseOrganisation({
                name: "Spital",
                emergency_phone: "4400",
                emergency_channel: "#notfall:spital.ch",
                support_contact: "IT, 4455",
                message_of_the_day: " ",
            }),
        ).toEqual({
            name: "Spital",
            lockMinutes: 10,
            emergencyPhone: "4400",
            emergencyChannel: "#notfall:spital.ch",
            supportContact: "IT, 4455",
            message: null,
        });
        for (const bad of [
            null,
            "x",
            [],
            { emergency_phone: "javascript:alert(1)", emergency_channel: "https://evil.example", name: 7 },
        ]) {
            expect(parseOrganisation(bad)).toEqual({
                lockMinutes: 10,
                name: null,
                emergencyPhone: null,
                emergencyChannel: null,
                supportContact: null,
                message: null,
            });
        }
    });

    it("contains only digits in phone links", () => {
        expect(phoneUrl("+41 (44) 400-44.00")).toBe("tel:+41444004400");
    });

    it("contains a phone number that can be called", () => {
        expect(splitAtPhone("IT service desk, 4455 (day and night)")).toEqual({
            before: "IT service desk, ",
            phone: "4455",
            after: " (day and night)",
        });
        expect(splitAtPhone("Room 7")).toBeNull();
    });
});
