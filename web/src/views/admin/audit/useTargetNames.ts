/** The audit log refers to groups and rooms by their ids, which mean nothing to a reader. */
import { useId, useRef } from "react";
import { adminApiOf, type AdminApi, type AuditEntry } from "../../../client/admin/admin.ts";
import { targetsGroup, targetsRoom } from "../../../model/admin/audit.ts";
import { logged } from "../../../model/failureLog.ts";
import { cleanName } from "../../../model/names.ts";
import { useServerData } from "../../data/useServerData.ts";
import { useAdministrator } from "../../shell/useAdministrator.ts";
import { useTranslation } from "../../useTranslation.ts";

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

/** A hand-over names a room with this prefix. */
const HELD_ROOM = /^room:(!.+)$/;

const roomOf = (entry: AuditEntry): string | undefined =>
    targetsRoom(entry) ? (entry.target ?? undefined) : HELD_ROOM.exec(entry.target ?? "")?.[1];

/** The names by room id. A room that the server no longer knows has none, and neither has any for an auditor. */
function useRoomNames(entries: readonly AuditEntry[]): ReadonlyMap<string, string> {
    const t = useTranslation();
    const names = useRef(new Map<string, string>()).current;
    const ids = useAdministrator() ? [...new Set(entries.flatMap((one) => roomOf(one) ?? []))] : [];

    useServerData(adminApiOf, ["room names", useId(), ids], async (admin) => {
        for (const id of ids) {
            if (names.has(id)) continue;

            const found = await admin
                .call("get", "/rooms/{room_id}", { path: { room_id: id } })
                .catch(logged("useTargetNames", null));
            if (found) names.set(id, cleanName(found.room.name || found.room.canonical_alias, t("adminRooms.unnamed")));
        }
    });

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
    const { value: current } = useServerData(adminApiOf, ["group names", needsList], async (admin) =>
        needsList ? fetchGroupNames(admin) : null,
    );
    const rooms = useRoomNames(entries);

    return (entry) => {
        const id = entry.target ?? "";
        const room = roomOf(entry);
        if (room) return rooms.get(room) ?? id;
        if (entry.action.startsWith("holdings.") && typeof entry.details.label === "string") return entry.details.label;
        if (!targetsGroup(entry)) return id;
        const others = aboutGroups.filter((one) => one.target === id);
        return recordedName(entry) ?? current?.get(id) ?? others.map(recordedName).find(Boolean) ?? id;
    };
}
