/** The details, members and actions of a room. Its messages are not loaded. */
import { useEffect, useState } from "react";
import type { Room, RoomDetails, RoomMember } from "../../../client/admin/admin.ts";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { Avatar } from "../../../design/Avatar.tsx";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { errorMessage } from "../../errorMessage.ts";
import { Link } from "../../Link.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { SidePanel } from "../parts/PageLayout.tsx";
import { List } from "../parts/List.tsx";
import { usePagedList } from "../parts/useAdminApi.ts";
import { PersonCell } from "../parts/PersonCell.tsx";
import { RoomActions, type RoomAdminAction } from "./RoomActions.tsx";
import { roomName, RoomTags } from "./roomLabels.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

const JOIN_RULES: Record<string, TranslationKey> = {
    public: "adminRooms.joinPublic",
    invite: "adminRooms.joinInvite",
    knock: "adminRooms.joinKnock",
    restricted: "adminRooms.joinRestricted",
    knock_restricted: "adminRooms.joinRestricted",
    private: "adminRooms.joinInvite",
};
const EVENTS_COUNTED_MAX = 10_000;
const PURGE_POLL_MS = 3_000;

export function RoomPanel({ roomId, onChange }: { roomId: string; onChange: (room: Room) => void }) {
    const t = useTranslation();
    const [isPurging, setPurging] = useState(false);
    const { value, failure, load, set } = useServerData(
        adminApiOf,
        ["room", roomId],
        (admin) => admin.call("get", "/rooms/{room_id}", { path: { room_id: roomId } }),
        isPurging ? PURGE_POLL_MS : undefined,
    );
    const [act, setAct] = useState<RoomAdminAction | null>(null);
    const purge = value?.room.purge;
    // biome-ignore lint/correctness/useExhaustiveDependencies: only the state of the purge matters
    useEffect(() => {
        if (purge === "done") onChange(value!.room);
        setPurging(purge === "under_way");
    }, [purge]);
    const changed = (room: Room): void => {
        if (value) set({ ...value, room });
        onChange(room);
        void load();
    };
    return (
        <SidePanel title={t(value?.room.space ? "adminRooms.space" : "adminRooms.room")} section="rooms">
            {!value && failure && <ErrorLine error={errorMessage(failure)} />}
            {value && (
                <>
                    <Head details={value} />
                    <Facts details={value} />
                    <Members roomId={roomId} onAct={setAct} />
                    <div className="row wrap">
                        {value.room.purge === "none" && (
                            <>
                                <Button onClick={() => setAct({ kind: "purge" })}>{t("adminRooms.purge")}</Button>
                                <Button
                                    variant={value.room.closed ? "default" : "outline-critical"}
                                    onClick={() => setAct({ kind: value.room.closed ? "reopen" : "close" })}
                                >
                                    {t(value.room.closed ? "adminRooms.reopen" : "adminRooms.close")}
                                </Button>
                                <Button variant="outline-critical" onClick={() => setAct({ kind: "empty" })}>
                                    {t("adminRooms.empty")}
                                </Button>
                            </>
                        )}
                    </div>
                    {act && (
                        <RoomActions act={act} room={value.room} onChanged={changed} onClose={() => setAct(null)} />
                    )}
                </>
            )}
        </SidePanel>
    );
}

function Head({ details: { room, topic } }: { details: RoomDetails }) {
    const t = useTranslation();
    const shown = roomName(room, t("adminRooms.unnamed"));
    return (
        <div className="person-head">
            <Avatar id={room.room_id} name={shown} kind="room" size="xl" />
            <div className="grow">
                <h3>
                    <Name of={shown} />
                </h3>
                {room.canonical_alias && <div className="sm dim person-address">{room.canonical_alias}</div>}
                <RoomTags room={room} />
                {topic && (
                    <p className="sm muted room-topic">
                        <bdi>{topic.slice(0, 500)}</bdi>
                    </p>
                )}
            </div>
        </div>
    );
}

function Facts({ details }: { details: RoomDetails }) {
    const t = useTranslation();
    const language = useLanguage();
    const { room, creator, join_rule, events, purge_left, aliases } = details;
    const rule = JOIN_RULES[join_rule ?? ""];
    return (
        <dl className="kv">
            <dt>{t("adminRooms.since")}</dt>
            <dd>{formatDateTime(room.created_at_ms, language)}</dd>
            {creator && (
                <>
                    <dt>{t("adminRooms.madeBy")}</dt>
                    <dd>
                        <Link to={{ page: "admin", section: "people", item: creator }}>
                            <bdi>{creator}</bdi>
                        </Link>
                    </dd>
                </>
            )}
            {rule && (
                <>
                    <dt>{t("adminRooms.entry")}</dt>
                    <dd>{t(rule)}</dd>
                </>
            )}
            <dt>{t("adminRooms.events")}</dt>
            <dd>
                {events >= EVENTS_COUNTED_MAX
                    ? t("adminRooms.moreThan", { number: formatCount(EVENTS_COUNTED_MAX, language) })
                    : formatCount(events, language)}
            </dd>
            {purge_left !== null && (
                <>
                    <dt>{t("adminRooms.emptyLeft")}</dt>
                    <dd>
                        {purge_left >= EVENTS_COUNTED_MAX
                            ? t("adminRooms.moreThan", { number: formatCount(EVENTS_COUNTED_MAX, language) })
                            : formatCount(purge_left, language)}
                    </dd>
                </>
            )}
            {room.invited > 0 && (
                <>
                    <dt>{t("adminRooms.invited")}</dt>
                    <dd>{formatCount(room.invited, language)}</dd>
                </>
            )}
            {aliases.length > 0 && (
                <>
                    <dt>{t("adminRooms.addresses")}</dt>
                    <dd>
                        {aliases.slice(0, 10).map((alias) => (
                            <bdi key={alias} className="line-each">
                                {alias}
                            </bdi>
                        ))}
                    </dd>
                </>
            )}
            <dt>{t("adminRooms.address")}</dt>
            <dd className="mono xs">{room.room_id}</dd>
        </dl>
    );
}

function Members({ roomId, onAct }: { roomId: string; onAct: (act: RoomAdminAction) => void }) {
    const t = useTranslation();
    const { of, list } = usePagedList<RoomMember>(roomId, (admin, from) =>
        admin.call("get", "/rooms/{room_id}/members", { path: { room_id: roomId }, query: { from } as never }),
    );
    return (
        <div className="stack">
            <h4>{t("adminRooms.members")}</h4>
            <List list={list} of={of} empty={<p className="sm muted">{t("adminRooms.noMembers")}</p>}>
                <ul className="stack">
                    {list.rows.map((member) => {
                        const leads = member.power_level === null || member.power_level >= 100;
                        return (
                            <li key={member.user_id} className="row">
                                <Link
                                    to={{ page: "admin", section: "people", item: member.user_id }}
                                    className="plain-link grow"
                                >
                                    <PersonCell id={member.user_id} name={member.display_name} />
                                </Link>
                                {leads ? (
                                    <span className="tag">{t("adminRooms.leads")}</span>
                                ) : (
                                    <Button
                                        size="small"
                                        variant="plain"
                                        onClick={() => onAct({ kind: "promote", user: member.user_id })}
                                    >
                                        {t("adminRooms.promote")}
                                    </Button>
                                )}
                            </li>
                        );
                    })}
                </ul>
            </List>
        </div>
    );
}
