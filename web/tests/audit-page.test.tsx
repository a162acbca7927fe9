// @vitest-environment jsdom
import { beforeAll, expect, test, vi } from "vitest";
import { language, t } from "../src/i18n/i18n.ts";
import { AuditPage } from "../src/views/admin/audit/AuditPage.tsx";
import { useAdministrator } from "../src/views/shell/useAdministrator.ts";
import { render } from "./render.tsx";

const admin = vi.hoisted(() => ({ call: vi.fn() }));

vi.mock("../src/client/admin/admin.ts", () => ({ adminApiOf: () => admin }));
vi.mock("../src/views/admin/audit/AuditVerification.tsx", () => ({ AuditVerification: () => null }));
vi.mock("../src/views/admin/parts/PersonCell.tsx", () => ({}));
vi.mock("../src/views/admin/parts/PageLayout.tsx", () => ({ Page: "div", SearchBox: () => null }));
vi.mock("../src/views/shell/useAdministrator.ts", () => ({ useAdministrator: vi.fn() }));
beforeAll(() => language.loadNamespace("admin"));

const entries = [
    { action: "groups.members", target: "A1" },
    { action: "groups.delete", target: "B2", details: { name: "Nights" } },
    { action: "groups.rename", target: "B2", details: { name: "Taken" }, refused: "M_INVALID_PARAM" },
    { action: "directory.link_group", target: "B2", details: { name: "Late shift" } },
    { action: "groups.add_room", target: "C3", details: { name: "Porters" }, refused: "M_FORBIDDEN" },
    { action: "hooks.create", target: "A1", details: { name: "Lab" } },
].map((one, entry) => ({ entry, at_ms: 0, node: 1, details: {}, ...one }));

test.each([
    ["an administrator", true, "Ward 4"],
    ["an auditor", false, "A1"],
])("%s sees the known names of groups in the audit log", async (_, isAdministrator, first) => {
    vi.mocked(useAdministrator).mockReturnValue(isAdministrator);
    admin.call.mockImplementation(async (_method, path, { query }) => {
        if (path === "/audit") return { entries, next: null };
        return query.from ? { entries: [{ group_id: "A1", name: "Ward 4" }], next: null } : { entries: [], next: "2" };
    });
    const { page } = await render(<AuditPage />, { session: { userId: "@anna:test" } });

    const targets = [...page.querySelectorAll(".target")].map((one) => one.textContent);
    expect(targets).toEqual([first, "Nights", "Nights", "Late shift", "Porters", "A1"]);
});

test("an administrator sees the names of rooms, and the id of one that is gone", async () => {
    const rooms: Record<string, object> = { "!ward": { name: "Ward 4" }, "!direct": { name: null } };
    const targets = ["!ward", "!gone", "!direct", "!ward"];
    const acts = targets.map((target, entry) => ({ ...entries[0], action: "rooms.close", entry, target }));
    vi.mocked(useAdministrator).mockReturnValue(true);
    admin.call.mockImplementation(async (_method, address, { path }) => {
        if (address === "/audit") return { entries: acts, next: null };
        if (!rooms[path.room_id]) throw new Error("not found");
        return { room: rooms[path.room_id] };
    });

    const { page } = await render(<AuditPage />, { session: { userId: "@anna:test" } });

    const shown = [...page.querySelectorAll(".target")].map((one) => one.textContent);
    expect(shown).toEqual(["Ward 4", "!gone", t("adminRooms.unnamed"), "Ward 4"]);
});
