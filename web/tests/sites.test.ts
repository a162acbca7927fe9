import { expect, test } from "vitest";
import { isRefusal, toFailure } from "../src/client/failures.ts";
import { cutOf, excludedMembers, residencyLabels, siteOf, type SiteList } from "../src/model/sites.ts";
import { timelineRows, type MessageItem } from "../src/model/timeline.ts";

const site = (name: string, labels: string[], since: number | null = null) => ({
    server: `${name}.test`,
    name,
    labels,
    unreachable_since: since,
});
const list = (...sites: ReturnType<typeof site>[]): SiteList => ({ own: site("hq", ["ch", "clinical"]), sites });
const MEMBERS = ["@a:hq.test", "@b:lake.test", "@c:lake.test", "@d:hill.test", "@e:other.test"];

test("only the whole server name identifies a site", () => {
    const sites = list(site("lake", []));
    expect(siteOf(sites, "@b:lake.test")?.name).toBe("lake");
    for (const id of ["@b:lake.test:8448", "@b:evil.lake.test", "@lake.test:evil.test"])
        expect(siteOf(sites, id)).toBeUndefined();
});

test("a cut concerns only rooms with members there, and names the side that is alone", () => {
    const [lake, hill] = [site("lake", [], 5), site("hill", [], 9)];
    expect(cutOf(list(lake, site("hill", [])), MEMBERS)).toEqual({
        side: "there",
        names: ["lake"],
        since: 5,
        members: 2,
    });
    expect(cutOf(list(lake, hill), MEMBERS)).toEqual({ side: "here", names: ["hill", "lake"], since: 9, members: 3 });
    expect(cutOf(list(lake), MEMBERS)?.side).toBe("between");
    expect(cutOf(list(lake), ["@a:hq.test"])).toBeNull();
});

test("a residency excludes sites without all labels, and servers that are not sites", () => {
    const sites = list(site("lake", ["ch"]), site("hill", ["ch", "clinical"]));
    expect(Object.fromEntries(excludedMembers(sites, MEMBERS, ["ch", "clinical"]))).toEqual({
        lake: 2,
        "other.test": 1,
    });
    expect(excludedMembers(sites, MEMBERS, []).size).toBe(0);
    expect(residencyLabels({ labels: ["ch", 7, null, "ch"] })).toEqual(["ch"]);
    expect(residencyLabels({ labels: "ch" })).toEqual([]);
});

test.each([
    [403, "M_FORBIDDEN", { "io.alphorn.reason": "server_not_allowed" }, "server-not-allowed", true],
    [403, "M_FORBIDDEN", { "io.alphorn.missing_label": "ch" }, "missing-label", true],
    [404, "M_NOT_FOUND", { "io.alphorn.reason": "server_refused" }, "not-found", true],
    [502, "M_UNKNOWN", { "io.alphorn.reason": "server_unreachable" }, "server-unreachable", false],
    [502, "M_UNKNOWN", { "io.alphorn.reason": "policy_server_unreachable" }, "policy-server", true],
])("%d %s with %o", (httpStatus, errcode, data, kind, isFinal) => {
    expect(toFailure({ httpStatus, errcode, data }).kind).toBe(kind);
    expect(isRefusal({ httpStatus, errcode, data })).toBe(isFinal);
});

test("a late message belongs to the day of its arrival, and days that repeat have different keys", () => {
    const [monday, tuesday] = [new Date(2026, 10, 9, 12).getTime(), new Date(2026, 10, 10, 12).getTime()];
    const message = (key: string, at: number, arrivedAt?: number) =>
        ({ kind: "message", key, at, arrivedAt, sender: { id: key }, content: { type: "text" } }) as MessageItem;
    const days = (...items: MessageItem[]) => timelineRows(items, null).filter((row) => row.row === "day");
    expect(days(message("a", tuesday), message("b", monday, tuesday))).toHaveLength(1);
    const repeated = days(message("a", tuesday), message("b", monday), message("c", tuesday));
    expect(new Set(repeated.map((row) => row.key)).size).toBe(3);
});
