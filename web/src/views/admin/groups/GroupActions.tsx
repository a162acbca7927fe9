/** The dialogs for actions on a group. */
import { useState } from "react";
import type { GroupDetails, Person } from "../../../client/admin/admin.ts";
import { Field } from "../../../design/Field.tsx";
import { useStore } from "../../../design/useStore.ts";
import { useClient } from "../../ClientContext.ts";
import { PeoplePicker } from "../../people/PeoplePicker.tsx";
import { usePeopleChoice } from "../../people/usePeopleChoice.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";

export type GroupAction =
    | { kind: "rename" | "delete" | "add-people" | "add-room" }
    | { kind: "remove-person"; person: Person }
    | { kind: "remove-room"; room: string; name: string };

interface Props<A extends GroupAction = GroupAction> {
    act: A;
    details: GroupDetails;
    onChanged: (details: GroupDetails) => void;
    onDeleted: () => void;
    onClose: () => void;
}

export function GroupActions(props: Props) {
    const { act } = props;
    switch (act.kind) {
        case "rename":
            return <Rename {...props} />;
        case "delete":
            return <Delete {...props} />;
        case "add-people":
            return <AddPeople {...props} />;
        case "remove-person":
            return <RemovePerson {...props} act={act} />;
        case "add-room":
            return <AddRoom {...props} />;
        case "remove-room":
            return <RemoveRoom {...props} act={act} />;
    }
}

function Rename({ details: { group }, onChanged, onClose }: Props) {
    const t = useTranslation();
    const admin = useAdminApi();
    const [name, setName] = useState(group.name);
    const path = { group_id: group.group_id };
    return (
        <ActionDialog
            title={t("adminGroups.renameTitle", { name: group.name })}
            effect={t("adminGroups.renameText")}
            confirmLabel={t("adminGroups.rename")}
            doneMessage={t("adminGroups.renamed")}
            disabled={name.trim() === "" || name.trim() === group.name}
            run={async (reason) => {
                const body = { name: name.trim(), reason };
                onChanged(await admin.call("put", "/groups/{group_id}", { path, body }));
            }}
            onClose={onClose}
        >
            <Field
                label={t("adminGroups.name")}
                name="group-name"
                autoComplete="off"
                maxLength={100}
                value={name}
                onChange={(event) => setName(event.target.value)}
            />
        </ActionDialog>
    );
}

function Delete({ details: { group }, onDeleted, onClose }: Props) {
    const t = useTranslation();
    const admin = useAdminApi();
    const path = { group_id: group.group_id };
    return (
        <ActionDialog
            title={t("adminGroups.deleteTitle", { name: group.name })}
            effect={t("adminGroups.deleteText")}
            confirmLabel={t("adminGroups.delete")}
            irreversible
            doneMessage={t("adminGroups.deleted")}
            run={(reason) => admin.call("delete", "/groups/{group_id}", { path, body: { reason } })}
            onDone={onDeleted}
            onClose={onClose}
        />
    );
}

function AddPeople({ details: { group }, onChanged, onClose }: Props) {
    const t = useTranslation();
    const admin = useAdminApi();
    const people = usePeopleChoice();
    const { chosen } = people;
    const path = { group_id: group.group_id };
    return (
        <ActionDialog
            title={t("adminGroups.addPeopleTitle", { name: group.name })}
            effect={t("adminGroups.addPeopleText")}
            confirmLabel={t("adminGroups.addPeople")}
            doneMessage={t("adminGroups.peopleAdded", { count: chosen.length })}
            asksReason={false}
            disabled={chosen.length === 0}
            validate={people.confirm}
            run={async () => {
                const body = { add: chosen.map((one) => one.id) };
                onChanged(await admin.call("post", "/groups/{group_id}/members", { path, body }));
            }}
            onClose={onClose}
        >
            <PeoplePicker label={t("adminPeople.search")} choice={people} />
        </ActionDialog>
    );
}

function RemovePerson({
    act,
    details: { group },
    onChanged,
    onClose,
}: Props<Extract<GroupAction, { person: Person }>>) {
    const t = useTranslation();
    const admin = useAdminApi();
    const { person } = act;
    const path = { group_id: group.group_id };
    return (
        <ActionDialog
            title={t("adminGroups.removePersonTitle", {
                name: person.display_name ?? person.user_id,
                group: group.name,
            })}
            effect={t("adminGroups.removePersonText")}
            confirmLabel={t("adminGroups.remove")}
            doneMessage={t("adminGroups.personRemoved")}
            run={async (reason) => {
                const body = { remove: [person.user_id], reason };
                onChanged(await admin.call("post", "/groups/{group_id}/members", { path, body }));
            }}
            onClose={onClose}
        />
    );
}

/** Only rooms in which the administrator is: nobody can reach the conversations of others with a group. */
function AddRoom({ details: { group, rooms }, onChanged, onClose }: Props) {
    const t = useTranslation();
    const admin = useAdminApi();
    const own = useStore(useClient().rooms).filter(
        (room) =>
            room.kind === "room" && room.membership === "join" && !rooms.some((other) => other.room_id === room.id),
    );
    const [room, setRoom] = useState("");
    return (
        <ActionDialog
            title={t("adminGroups.addRoomTitle", { name: group.name })}
            effect={t("adminGroups.addRoomText")}
            confirmLabel={t("adminGroups.addRoom")}
            doneMessage={t("adminGroups.roomAdded")}
            refusedMessage={t("adminGroups.cannotInvite")}
            asksReason={false}
            disabled={room === ""}
            run={async () => {
                const path = { group_id: group.group_id, room_id: room };
                onChanged(await admin.call("put", "/groups/{group_id}/rooms/{room_id}", { path }));
            }}
            onClose={onClose}
        >
            <label className="field">
                <span className="lab">{t("adminGroups.room")}</span>
                <select className="in" name="room" value={room} onChange={(event) => setRoom(event.target.value)}>
                    <option value="">{t("adminGroups.chooseRoom")}</option>
                    {own.map(({ id, name }) => (
                        <option key={id} value={id}>
                            {name}
                        </option>
                    ))}
                </select>
            </label>
        </ActionDialog>
    );
}

function RemoveRoom({ act, details: { group }, onChanged, onClose }: Props<Extract<GroupAction, { room: string }>>) {
    const t = useTranslation();
    const admin = useAdminApi();
    const path = { group_id: group.group_id, room_id: act.room };
    return (
        <ActionDialog
            title={t("adminGroups.removeRoomTitle", { name: act.name, group: group.name })}
            effect={t("adminGroups.removeRoomText")}
            confirmLabel={t("adminGroups.remove")}
            doneMessage={t("adminGroups.roomRemoved")}
            run={async (reason) =>
                onChanged(await admin.call("delete", "/groups/{group_id}/rooms/{room_id}", { path, body: { reason } }))
            }
            onClose={onClose}
        />
    );
}
