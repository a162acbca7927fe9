/** The rooms and members of a group. */
import { Ellipsis, Plus, UserPlus, X } from "lucide-react";
import { useState } from "react";
import type { Group, GroupDetails, Person } from "../../../client/admin/admin.ts";
import { formatCount } from "../../../model/admin/format.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { Menu } from "../../../design/Menu.tsx";
import { Name } from "../../../design/Name.tsx";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { List } from "../parts/List.tsx";
import { SidePanel } from "../parts/PageLayout.tsx";
import { PersonCell } from "../parts/PersonCell.tsx";
import { usePagedList } from "../parts/useAdminApi.ts";
import { GroupActions, type GroupAction } from "./GroupActions.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

/** People join the rooms in the background. */
const INTERVAL_MS = 3000;

interface Props {
    groupId: string;
    onChange: (group: Group) => void;
    onReload: () => void;
}

export function GroupPanel({ groupId, onChange, onReload }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const { value, failure, set } = useServerData(
        adminApiOf,
        ["group", groupId],
        (admin) => admin.call("get", "/groups/{group_id}", { path: { group_id: groupId } }),
        INTERVAL_MS,
    );
    const { of, list } = usePagedList<Person>(groupId, (admin, from) =>
        admin.call("get", "/groups/{group_id}/members", { path: { group_id: groupId }, query: { from } as never }),
    );
    const [act, setAct] = useState<GroupAction | null>(null);
    const changed = (details: GroupDetails): void => {
        set(details);
        onChange(details.group);
        void of.load();
    };
    return (
        <SidePanel title={t("adminGroups.group")} section="groups">
            {!value && failure && <ErrorLine error={errorMessage(failure)} />}
            {value && (
                <>
                    <div className="row">
                        <h3 className="grow">
                            <Name of={value.group.name} />
                        </h3>
                        <Menu
                            items={[
                                { label: t("adminGroups.rename"), onSelect: () => setAct({ kind: "rename" }) },
                                "line",
                                {
                                    label: t("adminGroups.delete"),
                                    danger: true,
                                    onSelect: () => setAct({ kind: "delete" }),
                                },
                            ]}
                            trigger={
                                <IconButton label={t("adminPeople.moreActs")}>
                                    <Ellipsis className="i" aria-hidden="true" />
                                </IconButton>
                            }
                        />
                    </div>
                    <Rooms details={value} onAct={setAct} />
                    <div className="stack">
                        <div className="row">
                            <h4 className="grow">
                                {t("adminGroups.membersCount", { count: formatCount(value.group.members, language) })}
                            </h4>
                            <Button size="small" onClick={() => setAct({ kind: "add-people" })}>
                                <UserPlus className="i s" aria-hidden="true" />
                                {t("adminGroups.addPeople")}
                            </Button>
                        </div>
                        <List list={list} of={of} empty={<p className="sm muted">{t("adminGroups.noMembers")}</p>}>
                            <ul className="stack">
                                {list.rows.map((person) => (
                                    <li key={person.user_id} className="row">
                                        <Link
                                            to={{ page: "admin", section: "people", item: person.user_id }}
                                            className="plain-link grow"
                                        >
                                            <PersonCell
                                                id={person.user_id}
                                                name={person.display_name}
                                                mxc={person.avatar_url}
                                            />
                                        </Link>
                                        <IconButton
                                            label={t("adminGroups.removePerson", {
                                                name: person.display_name ?? person.user_id,
                                            })}
                                            onClick={() => setAct({ kind: "remove-person", person })}
                                        >
                                            <X className="i" aria-hidden="true" />
                                        </IconButton>
                                    </li>
                                ))}
                            </ul>
                        </List>
                    </div>
                    {act && (
                        <GroupActions
                            act={act}
                            details={value}
                            onChanged={changed}
                            onDeleted={() => {
                                onReload();
                                router.go({ page: "admin", section: "groups" });
                            }}
                            onClose={() => setAct(null)}
                        />
                    )}
                </>
            )}
        </SidePanel>
    );
}

function Rooms({ details: { rooms }, onAct }: { details: GroupDetails; onAct: (act: GroupAction) => void }) {
    const t = useTranslation();
    return (
        <div className="stack">
            <div className="row">
                <h4 className="grow">{t("adminPeople.rooms")}</h4>
                <Button size="small" onClick={() => onAct({ kind: "add-room" })}>
                    <Plus className="i s" aria-hidden="true" />
                    {t("adminGroups.addRoom")}
                </Button>
            </div>
            {rooms.length === 0 && <p className="sm muted">{t("adminGroups.noRooms")}</p>}
            <ul className="stack">
                {rooms.map((room) => {
                    const name = room.name ?? t("adminRooms.unnamed");
                    return (
                        <li key={room.room_id} className="row">
                            <Link
                                to={{ page: "admin", section: "rooms", item: room.room_id }}
                                className="plain-link grow"
                            >
                                <Name of={name} className="b" />
                                <span className="sm muted line-each">
                                    {room.pending > 0
                                        ? t("adminGroups.pending", { count: room.pending })
                                        : t("adminGroups.inRoom", { count: room.joined })}
                                </span>
                            </Link>
                            <IconButton
                                label={t("adminGroups.removeRoom", { name })}
                                onClick={() => onAct({ kind: "remove-room", room: room.room_id, name })}
                            >
                                <X className="i" aria-hidden="true" />
                            </IconButton>
                        </li>
                    );
                })}
            </ul>
        </div>
    );
}
