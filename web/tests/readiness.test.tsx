// @vitest-environment jsdom
import { beforeAll, expect, test, vi } from "vitest";
import type { Finding } from "../src/client/admin/operation.ts";
import { language, t } from "../src/i18n/i18n.ts";
import { UnreachablePage } from "../src/views/admin/people/UnreachablePage.tsx";
import { Checklist } from "../src/views/admin/readiness/Checklist.tsx";
import { withFindings } from "../src/views/admin/readiness/findingLines.tsx";
import type { LineProps } from "../src/views/admin/readiness/Line.tsx";
import { CHECKS } from "../src/views/admin/readiness/remedies.ts";
import { Blanks } from "../src/views/parts/Blanks.tsx";
import { render } from "./render.tsx";

vi.mock("../src/views/parts/controls.tsx", () => ({
    PersonName: ({ id }: { id: string }) => (id === "@beat:example.org" ? "Beat Lüthi" : id),
}));
const unreachable = vi.hoisted(() => vi.fn());
vi.mock("../src/client/notifications/pushDevices.ts", () => ({ pushApi: () => ({ unreachable }) }));
vi.mock("../src/design/useMedia.ts", () => ({ PHONE: "", useMedia: () => false }));
beforeAll(() => language.loadNamespace("admin"));

function finding(id: string, details: Partial<Finding> = {}): Finding {
    return {
        id,
        check: id.split(/[/@]/)[0]!,
        grade: "warning",
        nature: "gap",
        without_internet: id.includes("/offline"),
        found: `the cause of ${id}`,
        remedy: "",
        runbook: "",
        values: {},
        services: [],
        node: null,
        accepted: false,
        ...details,
    };
}

const ownLine = (id: string, state: LineProps["state"]): LineProps => ({ id, check: id, state, title: id, text: "" });

async function checklist(findings: Finding[], own: LineProps[] = []) {
    const leaverNames = new Map([["@lena:example.org", "Lena Brunner"]]);
    const lines = withFindings(own, findings, { t, language: "en", leaverNames });
    const { page } = await render(<Checklist lines={lines} isStale={false} reload={() => {}} />);

    const unfolded = (selector: string): HTMLElement[] =>
        [...page.querySelectorAll<HTMLElement>(selector)].filter((one) => !one.closest("details:not([open])"));
    return { page, unfolded, shown: unfolded("[data-line]").map(({ dataset }) => dataset.line) };
}

test("failures come first, then the order of setting up, and the rest is folded", async () => {
    const { page, shown, unfolded } = await checklist(
        [
            finding("rehearsal/offline"),
            finding("phones/offline"),
            finding("clock@2"),
            finding("sms/modem", { nature: "fault" }),
            finding("database", { nature: "fault", grade: "problem" }),
            finding("backup/deletable", { accepted: true }),
            finding("address", { nature: "note" }),
            finding("disk", { grade: "good" }),
        ],
        [ownLine("backup", "gap"), ownLine("senders", "ready"), ownLine("people", "gap")],
    );

    expect(shown).toEqual([
        "database",
        "sms/modem",
        "people",
        "backup",
        "clock@2",
        "phones/offline",
        "rehearsal/offline",
    ]);
    expect(unfolded(".pri").map((one) => one.closest("li")?.dataset.line)).toEqual(["database"]);
    expect([...page.querySelectorAll(".fold > summary")].map((one) => one.textContent)).toEqual([
        "Accepted gaps: 1",
        "Good to know: 1",
        "In order: 2",
    ]);
});

test("no failure is folded, also beside a gap that was accepted", async () => {
    const { shown, unfolded } = await checklist(
        [
            finding("database", { nature: "fault", grade: "problem" }),
            finding("backup/Stalled", { nature: "fault" }),
            finding("machines", { accepted: true }),
        ],
        [
            ownLine("backup", "gap"),
            { ...ownLine("machines", "gap"), isFailing: true },
            { ...ownLine("folder", "note"), isFailing: true },
        ],
    );

    expect(shown).toEqual(["database", "backup", "machines", "folder"]);
    expect(unfolded('[lang="en"]').map((one) => one.textContent)).toContain("The cause of backup/Stalled. ");
});

test.each(["gap", "fault"] as const)("every %s leads to a remedy, also that of an unknown check", async (nature) => {
    const checks = [...Object.keys(CHECKS), "of a later version"];
    const { unfolded } = await checklist(checks.map((check) => finding(check, { nature })));

    const withRemedy = new Set(unfolded(".remedy a[href]").map((one) => one.closest("li")?.dataset.line));
    expect(withRemedy).toEqual(new Set(checks));
});

test("people have their names", async () => {
    const { page } = await checklist([
        finding("copies/groups", { found: "alerts skip @beat:example.org, who has left" }),
        finding("leavers/@lena:example.org", { values: { things: 2 } }),
    ]);

    expect(page.textContent).toContain("Alerts skip Beat Lüthi, who has left");
    expect(page.textContent).toContain("Lena Brunner");
    expect(page.textContent).not.toContain("@");
});

test("a blank is a marked word, and other braces are shown as they would be sent", async () => {
    const { page } = await render(<Blanks of="Evacuate {place} {now}" only={["place"]} />);

    expect(page.innerHTML).toBe('Evacuate <mark class="blank">place</mark> {now}');
});

test.each([
    [false, "Set up SMS or calls"],
    [true, "Check phone numbers"],
])("with a gateway that works without the Internet (%s), the step is: %s", async (inside, step) => {
    const services = [{ id: "sms:Gateway", kind: "sms", name: "Gateway", inside }] as Finding["services"];
    const { page } = await checklist([finding("phones/offline", { services })]);

    expect(page.querySelector(".remedy")?.textContent).toBe(step);
});

test("those who are missing are the people whom nothing wakes", async () => {
    const entries = [
        ["Anna", "no_device", false, ["sms"]],
        // He has the desktop program.
        ["Beat", "no_device", true, []],
        ["Marc", "no_device", false, ["email"]],
    ].map(([name, reason, rings, channels]) => ({
        user_id: `@${name}:x`,
        display_name: name,
        reason,
        rings,
        channels,
        obstacles: [],
    }));
    unreachable.mockResolvedValue({ entries, next: null });
    const { page, show } = await render(<UnreachablePage onlyMissed />);
    const names = () => [...page.querySelectorAll("tbody b")].map((one) => one.textContent);

    await expect.poll(names).toEqual(["Marc"]);
    await show(<UnreachablePage onlyMissed={false} />);
    await expect.poll(names).toEqual(["Anna", "Beat", "Marc"]);
});
