/** Details of a room: members, files, notifications, leaving. */
import { roomClasses } from "../../client/compliance/status.ts";
import { Bell, Ellipsis, Link2, Lock, LockOpen, UserPlus } from "lucide-react";
import { useMemo, useState } from "react";
import { RoomDetailsStore, MembersStore } from "../../client/rooms/roomDetails.ts";
import type { RoomDetails } from "../../model/roomDetails.ts";
import { formatRoute } from "../../model/route.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useCloseOnBack } from "../../design/closeOnBack.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { PersonLine } from "../people/PersonLine.tsx";
import { showPerson } from "../people/personStore.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useRoom } from "../rooms/useRoom.ts";
import { useTranslation } from "../useTranslation.ts";
import { FilesPage, FilesPreview } from "./Files.tsx";
import { InviteDialog } from "./InviteDialog.tsx";
import { KnockList } from "./KnockList.tsx";
import { LeaveDialog } from "../rooms/LeaveDialog.tsx";
import { MembersPage, MemberRow } from "./Members.tsx";
import { MoreMenu } from "./MoreMenu.tsx";
import { MuteEnd, NotificationMenu } from "../rooms/NotificationMenu.tsx";
import { PanelFrame } from "./PanelFrame.tsx";
import { togglePanel } from "../state/panelState.ts";
import { isLarge } from "../../model/roomSummary.ts";

const PEOPLE_SHOWN = 5;

const close = (): void => togglePanel("details");

export default function Details({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const client = useClient();
    const store = useMemo(() => new RoomDetailsStore(client.sdk, roomId), [client, roomId]);
    const members = useMemo(() => new MembersStore(client.sdk, roomId), [client, roomId]);
    const room = useStore(store);
    const isDirect = useRoom(roomId)?.kind === "person";
    const [page, setPage] = useState<"main" | "members" | "files">("main");
    const [dialog, setDialog] = useState<"invite" | "leave" | null>(null);
    useCloseOnBack(page !== "main", () => setPage("main"));
    if (!room) return <PanelFrame title={t("details.title")} onClose={close} flat />;
    const back = { label: t("details.back"), onBack: () => setPage("main") };
    const dialogs = (
        <>
            {dialog === "invite" && <InviteDialog room={room} onClose={() => setDialog(null)} />}
            {dialog === "leave" && <LeaveDialog room={room} onClose={() => setDialog(null)} />}
        </>
    );
    if (page === "members") {
        return (
            <PanelFrame title={t("details.people")} onClose={close} back={back} flat>
                <MembersPage room={room} store={members} onInvite={() => setDialog("invite")} />
                {dialogs}
            </PanelFrame>
        );
    }
    if (page === "files") {
        return (
            <PanelFrame title={t("details.files")} onClose={close} back={back} flat>
                <FilesPage roomId={roomId} />
            </PanelFrame>
        );
    }
    return (
        <PanelFrame title={t("details.title")} onClose={close} flat>
            <div className="body" tabIndex={-1}>
                <Head room={room} />
                <div className="tiles">
                    <NotificationMenu
                        roomId={roomId}
                        trigger={<Tile icon={<Bell className="i" aria-hidden="true" />} label={t("details.notify")} />}
                    />
                    <Tile
                        icon={<UserPlus className="i" aria-hidden="true" />}
                        label={t("details.add")}
                        onClick={() => setDialog("invite")}
                    />
                    <Tile
                        icon={<Link2 className="i" aria-hidden="true" />}
                        label={t("details.link")}
                        onClick={() => copyLink(t, room)}
                    />
                    <MoreMenu
                        room={room}
                        onLeave={() => setDialog("leave")}
                        trigger={
                            <Tile icon={<Ellipsis className="i" aria-hidden="true" />} label={t("details.more")} />
                        }
                    />
                </div>
                <KnockList room={room} />
                <MembersPreview room={room} store={members} onAll={() => setPage("members")} />
                <FilesPreview roomId={roomId} onAll={() => setPage("files")} />
                {room.pinned.length > 0 && (
                    <section className="stack">
                        <h4 className="row">
                            {t("details.pinned")} <span className="dim plain-weight">{room.pinned.length}</span>
                            <Link className="end sm" to={{ page: "chats", room: roomId, panel: "pinned" }}>
                                {t("details.all")}
                            </Link>
                        </h4>
                    </section>
                )}
                <SecuritySummary room={room} />
                <div className="row">
                    <Button variant="outline-critical" className="critical" onClick={() => setDialog("leave")}>
                        {t(isDirect ? "details.leaveChat" : "details.leave")}
                    </Button>
                </div>
            </div>
            {dialogs}
        </PanelFrame>
    );
}

interface TileProps extends React.ButtonHTMLAttributes<HTMLButtonElement> {
    icon: React.ReactNode;
    label: string;
}

/** Can also be the trigger of a menu, which adds its own properties. */
function Tile({ icon, label, ...rest }: TileProps) {
    return (
        <button type="button" {...rest} className="tile">
            {icon}
            {label}
        </button>
    );
}

function copyLink(t: ReturnType<typeof useTranslation>, room: RoomDetails): void {
    // A link to this client, which also works for users who are not members.
    const link = new URL(formatRoute({ page: "chats", room: room.alias ?? room.id }), location.origin).href;
    const copied = navigator.clipboard?.writeText(link) ?? Promise.reject(new Error("no clipboard"));
    copied.then(
        () => toasts.show({ title: t("details.linkCopied"), text: link }),
        () => toasts.show({ title: t("details.linkFailed"), text: link }),
    );
}

function Head({ room }: { room: RoomDetails }) {
    const summary = useRoom(room.id);
    return (
        <div className="details-head">
            <MxcAvatar
                id={summary?.person ?? room.id}
                name={room.name}
                mxc={summary?.avatar ?? room.avatar}
                kind={summary?.kind ?? "room"}
                size="l"
            />
            <h3>
                <Name of={room.name} />
            </h3>
            {summary?.person && <PersonLine few userId={summary.person} className="sm muted" />}
            <MuteEnd roomId={room.id} />
            {room.topic && (
                <p className="sm muted details-topic">
                    <span className="lines">{room.topic}</span>
                </p>
            )}
        </div>
    );
}

function MembersPreview({ room, store, onAll }: { room: RoomDetails; store: MembersStore; onAll: () => void }) {
    const t = useTranslation();
    return (
        <section className="stack">
            <h4 className="row">
                {t("details.people")} <span className="dim plain-weight">{room.members}</span>
                <button type="button" className="end sm as-link" onClick={onAll}>
                    {t("details.all")}
                </button>
            </h4>
            {!isLarge(room.members) && <FirstMembers room={room} store={store} />}
        </section>
    );
}

function FirstMembers({ room, store }: { room: RoomDetails; store: MembersStore }) {
    const { members } = useStore(store);
    const joined = members.filter((one) => one.membership === "join");
    return (
        <ul className="stack-tight">
            {joined.slice(0, PEOPLE_SHOWN).map((member) => (
                <li key={member.id}>
                    <MemberRow few room={room} member={member} onOpen={() => showPerson(member.id, room.id)} />
                </li>
            ))}
        </ul>
    );
}

function SecuritySummary({ room }: { room: RoomDetails }) {
    const t = useTranslation();
    const archive = useStore(roomClasses)[room.id]?.class?.archive ?? "none";
    const readers = archive === "none" ? t("details.encrypted") : `${t("rooms.encrypted")}. ${t("rooms.archivedHint")}`;
    return (
        <section className="stack">
            <h4>{t("details.safety")}</h4>
            <p className="row sm top">
                {room.encrypted ? (
                    <Lock className="i s" aria-hidden="true" />
                ) : (
                    <LockOpen className="i s" aria-hidden="true" />
                )}
                <span>{room.encrypted ? readers : t("details.open")}</span>
            </p>
        </section>
    );
}
