/** Asks who leads each room of a group that none of its members leads. */
import { useState } from "react";
import { adminApiOf, type AdminApi, type Person, type ResponseBody } from "../../../client/admin/admin.ts";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { List } from "../parts/List.tsx";
import { useAdminApi, usePagedList } from "../parts/useAdminApi.ts";
import { personName } from "../people/personAction.ts";
import "../leaving/leaving.css";

type UnledRoom = ResponseBody<"/group_rooms/unled", "get">["entries"][number];

/** The server's largest page, and enough of them for everybody in a large hospital. */
const PAGE_MAX = 200;
const PAGES_MAX = 50;

async function membersOf(admin: AdminApi, group: string): Promise<Person[]> {
    const members: Person[] = [];
    let from: string | undefined;
    for (let count = 0; count < PAGES_MAX; count++) {
        const query = { from, limit: PAGE_MAX };
        const page = await admin.call("get", "/groups/{group_id}/members", { path: { group_id: group }, query });
        members.push(...page.entries);
        if (!page.next) break;
        from = page.next;
    }
    return members;
}

/** `isOpen`: the list is what the administrator has come for. */
export function UnledRooms({ isOpen }: { isOpen?: boolean }) {
    const t = useTranslation();
    const [chosen, setChosen] = useState<UnledRoom | null>(null);
    const { of, list } = usePagedList<UnledRoom>("", (admin, from) =>
        admin.call("get", "/group_rooms/unled", { query: { from } }),
    );
    if (list.rows.length === 0) return null;

    return (
        <details className="unled-rooms" open={isOpen}>
            <summary className="b">{t("adminGroups.unled")}</summary>
            <div className="leaving-section">
                <p className="sm muted adm-about">{t("adminGroups.unledText")}</p>
                <List list={list} of={of} empty={null}>
                    <ul className="card leaving-list">
                        {list.rows.map((room) => (
                            <li key={`${room.group_id} ${room.room_id}`}>
                                <Name of={room.name} className="b grow" />
                                <Button size="small" onClick={() => setChosen(room)}>
                                    {t("adminGroups.chooseLeader")}
                                </Button>
                            </li>
                        ))}
                    </ul>
                </List>
            </div>
            {chosen && <LeaderDialog room={chosen} onDone={() => void of.load()} onClose={() => setChosen(null)} />}
        </details>
    );
}

function LeaderDialog({ room, onDone, onClose }: { room: UnledRoom; onDone: () => void; onClose: () => void }) {
    const t = useTranslation();
    const admin = useAdminApi();
    const [leader, setLeader] = useState("");
    const { value, error } = useServerData(adminApiOf, ["group members", room.group_id], (api) =>
        membersOf(api, room.group_id),
    );
    const members = (value ?? [])
        .filter((member) => !member.locked && !member.deactivated && !member.suspended)
        .sort((one, other) => personName(one).localeCompare(personName(other)));

    return (
        <ActionDialog
            title={t("adminGroups.leaderTitle", { name: room.name })}
            effect={t(room.you_leave ? "adminGroups.leaderTextLeave" : "adminGroups.leaderText")}
            confirmLabel={t("adminGroups.makeLeader")}
            doneMessage={t("adminGroups.leaderChosen")}
            refusedMessage={t("adminGroups.leaderRefused")}
            asksReason={false}
            disabled={leader === ""}
            run={() =>
                admin.call("put", "/group_rooms/{room_id}/leader", {
                    path: { room_id: room.room_id },
                    body: { user_id: leader },
                })
            }
            onDone={onDone}
            onClose={onClose}
        >
            <ErrorLine error={error} />
            <label className="field">
                <span className="lab">{t("adminGroups.leader")}</span>
                <select className="in" name="leader" value={leader} onChange={(event) => setLeader(event.target.value)}>
                    <option value="">{t("adminGroups.chooseMember")}</option>
                    {members.map((member) => (
                        <option key={member.user_id} value={member.user_id}>
                            {personName(member)}
                        </option>
                    ))}
                </select>
            </label>
        </ActionDialog>
    );
}
