/** The members of a room, with search, roles and presence. Long lists are virtualised. */
import { Search, UserPlus } from "lucide-react";
import { useDeferredValue, useMemo, useRef, useState } from "react";
import { Virtualizer } from "virtua";
import type { MembersStore } from "../../client/rooms/roomDetails.ts";
import type { Member, RoomDetails } from "../../model/roomDetails.ts";
import { matcherOf } from "../../model/folding.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { Segmented } from "../../design/Segmented.tsx";
import { useStore } from "../../design/useStore.ts";
import { showPerson } from "../people/personStore.ts";
import { WorkLine } from "../people/PersonLine.tsx";
import { roleLabel, isSpecialRole } from "../people/roles.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useRoom } from "../rooms/useRoom.ts";
import { useConnectionStatus } from "../state/connection.ts";
import { useTranslation } from "../useTranslation.ts";
import { KnockList } from "./KnockList.tsx";
import { SiteTag } from "../sites/SiteTag.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import "../people/people.css";

interface RowProps {
    room: RoomDetails;
    member: Member;
    /** See `WorkLine`. */
    few?: boolean;
    onOpen: () => void;
}

export function MemberRow({ room, member, few, onOpen }: RowProps) {
    const t = useTranslation();
    // While offline, presence is unknown.
    const offline = useConnectionStatus().state === "offline";
    const presence = offline ? null : member.presence;
    // Both have created a direct chat, so that roles say nothing.
    const isDirect = useRoom(room.id)?.kind === "person";
    return (
        <button type="button" className="prow" onClick={onOpen}>
            <MxcAvatar id={member.id} name={member.name} mxc={member.avatar} size="s" presence={presence} />
            <span className="grow">
                <Name of={member.name} className="nm ell" />
                <span className="ln ell">
                    <SiteTag userId={member.id} />
                    <WorkLine userId={member.id} few={few} />
                    {presence && (
                        <span className="sr">, {t(presence === "here" ? "details.here" : "details.away")}</span>
                    )}
                </span>
            </span>
            {isSpecialRole(room.powerLevels, member) && !isDirect && (
                <span className="tag">{roleLabel(t, room.powerLevels, member.role, member.level)}</span>
            )}
        </button>
    );
}

type MembershipTab = "join" | "invite" | "ban";

export function MembersPage({
    room,
    store,
    onInvite,
}: {
    room: RoomDetails;
    store: MembersStore;
    onInvite: () => void;
}) {
    const t = useTranslation();
    const { members, loaded, hasFailed } = useStore(store);
    const [words, setWords] = useState("");
    const [shown, setShown] = useState<MembershipTab>("join");
    const deferred = useDeferredValue(words);
    const scroller = useRef<HTMLDivElement>(null);
    const counts = useMemo(
        () => ({
            invite: members.filter((one) => one.membership === "invite").length,
            ban: members.filter((one) => one.membership === "ban").length,
        }),
        [members],
    );
    const found = useMemo(() => {
        const matches = matcherOf(deferred);
        return members.filter((one) => one.membership === shown && matches(`${one.name} ${one.id}`));
    }, [members, deferred, shown]);
    return (
        <div className="members">
            <div className="members-head">
                <label className="search">
                    <Search className="i s" aria-hidden="true" />
                    <input
                        className="grow"
                        type="search"
                        value={words}
                        placeholder={t("details.find")}
                        aria-label={t("details.find")}
                        onChange={(event) => setWords(event.target.value)}
                    />
                </label>
                {(counts.invite > 0 || counts.ban > 0) && (
                    <Segmented
                        label={t("details.people")}
                        value={shown}
                        onChange={setShown}
                        options={[
                            { value: "join" as MembershipTab, label: t("details.inRoom") },
                            { value: "invite" as MembershipTab, label: `${t("details.invited")} ${counts.invite}` },
                            { value: "ban" as MembershipTab, label: `${t("details.banned")} ${counts.ban}` },
                        ]}
                    />
                )}
                <KnockList room={room} />
                <Button onClick={onInvite}>
                    <UserPlus className="i" aria-hidden="true" />
                    {t("details.invite")}
                </Button>
            </div>
            {hasFailed && (
                <div className="pad">
                    <ErrorLine error="errors.notLoaded" />
                </div>
            )}
            <div className="members-list" ref={scroller} aria-busy={!loaded}>
                {found.length === 0 && loaded && !hasFailed && <p className="muted pad">{t("details.nobody")}</p>}
                <Virtualizer as="ul" item="li" scrollRef={scroller} itemSize={44}>
                    {found.map((member) => (
                        <MemberRow
                            key={member.id}
                            room={room}
                            member={member}
                            onOpen={() => showPerson(member.id, room.id)}
                        />
                    ))}
                </Virtualizer>
            </div>
        </div>
    );
}
