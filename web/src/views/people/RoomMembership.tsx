/** The role of a user in a room, and moderation: remove, ban, unban. */
import { useMemo, useState } from "react";
import { RoomSettingsApi } from "../../client/rooms/roomSettings.ts";
import { RoomDetailsStore, MembersStore } from "../../client/rooms/roomDetails.ts";
import type { Member, RoomDetails } from "../../model/roomDetails.ts";
import {
    ADMINISTRATOR_LEVEL,
    countRoleManagers,
    levelOf,
    MODERATOR_LEVEL,
    mayActOn,
    mayAssignLevel,
    roleAt,
} from "../../model/powerLevels.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { checkContent } from "../contentChecks/gate.ts";
import { LoadedHint } from "../contentChecks/LoadedHint.tsx";
import { useTranslation } from "../useTranslation.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { roleLabel } from "./roles.ts";
import { RoleChoice } from "./RoleChoice.tsx";
import { useAsyncAction, type AsyncAction } from "../useAsyncAction.ts";

export function RoomMembership({ roomId, userId, name }: { roomId: string; userId: string; name: string }) {
    const client = useClient();
    const room = useStore(useMemo(() => new RoomDetailsStore(client.sdk, roomId), [client, roomId]));
    const { members } = useStore(useMemo(() => new MembersStore(client.sdk, roomId), [client, roomId]));
    const member = members.find((one) => one.id === userId);
    const action = useAsyncAction({ toast: true });
    if (!room || !member) return null;
    return (
        <>
            {member.membership !== "ban" && <RoleSetting room={room} member={member} action={action} />}
            <ModerationActions room={room} member={member} name={name} action={action} />
            <ErrorLine error={action.error} />
        </>
    );
}

function RoleSetting({ room, member, action }: { room: RoomDetails; member: Member; action: AsyncAction }) {
    const t = useTranslation();
    const client = useClient();
    const me = client.session.userId;
    const levels = [ADMINISTRATOR_LEVEL, MODERATOR_LEVEL, room.powerLevels.usersDefault, member.level];
    const mayAny = levels.some(
        (level) => level !== member.level && mayAssignLevel(room.powerLevels, me, member.id, level),
    );
    const [wanted, setWanted] = useState<number | null>(null);
    const lastOne = wanted !== null && countRoleManagers(room.powerLevels, member.id, wanted) === 0;
    const lowersSelf = wanted !== null && member.id === me && wanted < member.level;
    const apply = (level: number): void => {
        void action
            .run(
                () => new RoomSettingsApi(client.sdk, room.id).setPowerLevel(room, member.id, level),
                t("people.roleChanged"),
            )
            .then(() => setWanted(null));
    };
    const choose = (level: number): void => {
        if (level === member.level) return setWanted(null);
        // Users cannot undo reducing their own level, so it has to be confirmed.
        if (member.id === me || countRoleManagers(room.powerLevels, member.id, level) === 0) setWanted(level);
        else apply(level);
    };
    if (member.role === "owner")
        return (
            <p className="muted">
                {t("people.role")}: {t("details.owner")}
            </p>
        );
    return (
        <section className="stack">
            <RoleChoice
                label={t("people.role")}
                room={room}
                value={wanted ?? member.level}
                disabled={action.busy || !mayAny}
                why={mayAny ? null : t("people.roleWhy")}
                allowed={(level) => level === member.level || mayAssignLevel(room.powerLevels, me, member.id, level)}
                onChange={choose}
            />
            {lastOne && <p className="hint">{t("people.roleLast")}</p>}
            {lowersSelf && !lastOne && (
                <div className="row wrap">
                    <span className="grow sm">{t("people.roleSelf")}</span>
                    <Button size="small" onClick={() => setWanted(null)}>
                        {t("shell.cancel")}
                    </Button>
                    <Button size="small" variant="primary" onClick={() => apply(wanted)}>
                        {roleLabel(t, room.powerLevels, roleAt(room.powerLevels, wanted), wanted)}
                    </Button>
                </div>
            )}
        </section>
    );
}

function ModerationActions({
    room,
    member,
    name,
    action,
}: {
    room: RoomDetails;
    member: Member;
    name: string;
    action: AsyncAction;
}) {
    const t = useTranslation();
    const client = useClient();
    const me = client.session.userId;
    const governance = new RoomSettingsApi(client.sdk, room.id);
    const [reason, setReason] = useState("");
    const mayRemove = member.membership !== "ban" && mayActOn(room.powerLevels, me, member.id, "remove");
    const mayBan = mayActOn(room.powerLevels, me, member.id, "ban");
    const mayUnban =
        member.membership === "ban" &&
        mayActOn(room.powerLevels, me, member.id, "ban") &&
        levelOf(room.powerLevels, me) >= room.powerLevels.kick;
    if (!mayRemove && !mayBan) return null;
    const withReason = async (act: () => Promise<void>, done: string): Promise<void> => {
        if (reason === "" || (await checkContent(client, { to: [room.id], texts: [reason] })))
            await action.run(act, done);
    };
    return (
        <section className="stack">
            <h4>{t("people.moderate")}</h4>
            {member.membership === "ban" ? (
                <>
                    {member.reason && <p className="sm muted">{t("people.bannedWhy", { reason: member.reason })}</p>}
                    <div>
                        <Button
                            disabled={action.busy || !mayUnban}
                            onClick={() =>
                                void action.run(() => governance.unban(member.id), t("people.unbanned", { name }))
                            }
                        >
                            {t("people.unban")}
                        </Button>
                    </div>
                </>
            ) : (
                <>
                    <Field
                        label={t("people.reason")}
                        hint={t("people.reasonHint")}
                        value={reason}
                        maxLength={300}
                        onChange={(event) => setReason(event.target.value)}
                    />
                    <LoadedHint to={[room.id]} texts={[reason]} />
                    <div className="row wrap">
                        {mayRemove && (
                            <Button
                                disabled={action.busy}
                                onClick={() =>
                                    void withReason(
                                        () => governance.remove(member.id, reason),
                                        t("people.removed", { name }),
                                    )
                                }
                            >
                                {member.membership === "invite" ? t("people.withdraw") : t("people.remove")}
                            </Button>
                        )}
                        {mayBan && (
                            <Button
                                variant="outline-critical"
                                className="critical"
                                disabled={action.busy}
                                onClick={() =>
                                    void withReason(
                                        () => governance.ban(member.id, reason),
                                        t("people.bannedNow", { name }),
                                    )
                                }
                            >
                                {t("people.ban")}
                            </Button>
                        )}
                    </div>
                </>
            )}
        </section>
    );
}
