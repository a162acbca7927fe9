/** The audit log refers to groups by their ids, which mean nothing to a reader. */
import { adminApiOf, type AdminApi, type AuditEntry } from "../../../client/admin/admin.ts";
import { targetsGroup } from "../../../model/admin/audit.ts";
import { useServerData } from "../../data/useServerData.ts";
import { useAdministrator } from "../../shell/useAdministrator.ts";

const PAGES_MAX = 25;

async function fetchGroupNames(admin: AdminApi): Promise<Map<string, string>> {
    const names = new Map<string, string>();
    let from: string | undefined;
    for (let count = 0; count < PAGES_MAX; count += 1) {
        const page = await admin.call("get", "/groups", { query: { from, limit: 200 } });
        for (const group of page.entries) names.set(group.group_id, group.name);
        if (!page.next) break;
        from = page.next;
    }
    return names;
}

function recordedName({ action, details, refused }: AuditEntry): string | undefined {
    const isRefusedName = refused && action === "groups.rename";
    return !isRefusedName && typeof details.name === "string" ? details.name : undefined;
}

/** A group gets the name in the entry, else in the list of groups (for administrators), else in another entry. */
export function useTargetNames(entries: readonly AuditEntry[]): (entry: AuditEntry) => string {
    const aboutGroups = entries.filter(targetsGroup);
    const needsList = useAdministrator() && !aboutGroups.every(recordedName);
    const { value: current } = useServerData(adminApiOf, `group names ${needsList}`, async (admin) =>
        needsList ? fetchGroupNames(admin) : null,
    );
    return (entry) => {
        const id = entry.target ?? "";
        if (!targetsGroup(entry)) return id;
        const others = aboutGroups.filter((one) => one.target === id);
        return recordedName(entry) ?? current?.get(id) ?? others.map(recordedName).find(Boolean) ?? id;
    };
}
