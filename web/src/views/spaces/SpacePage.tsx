/** A space and its rooms. */
import { ChevronLeft, Plus, Settings as Gear, UserPlus } from "lucide-react";
import { useCallback, useEffect, useMemo, useState } from "react";
import { OwnKnocks } from "../../client/rooms/directory.ts";
import { RoomDetailsStore } from "../../client/rooms/roomDetails.ts";
import { SpaceActions, type RoomPreview } from "../../client/rooms/spaces.ts";
import { isAllowed } from "../../model/powerLevels.ts";
import type { RoomDetails } from "../../model/roomDetails.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { openRoomSettings } from "../state/roomSettingsStore.ts";
import { Link } from "../Link.tsx";
import { InviteDialog } from "../roomPanel/InviteDialog.tsx";
import { LeaveDialog } from "../rooms/LeaveDialog.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useTranslation } from "../useTranslation.ts";
import { RoomPreviewRow } from "./RoomPreviewRow.tsx";
import "../people/people.css";
import "./spaces.css";
import "../roomPanel/roomPanel.css";

export default function SpacePage({ spaceId }: { spaceId: string }) {
    const t = useTranslation();
    const client = useClient();
    const phone = useMedia(PHONE);
    const space = useStore(useMemo(() => new RoomDetailsStore(client.sdk, spaceId), [client, spaceId]));
    const spaces = useMemo(() => new SpaceActions(client.sdk), [client]);
    const knocks = useStore(useMemo(() => new OwnKnocks(client.sdk), [client]));
    const action = useAsyncAction();
    const [rooms, setRooms] = useState<readonly RoomPreview[] | null>(null);
    const [hasFailed, setFailed] = useState(false);
    const [next, setNext] = useState<string | null>(null);
    const [dialog, setDialog] = useState<"add" | "invite" | "leave" | null>(null);
    const { run } = action;
    const load = useCallback(
        async (from?: string) => {
            const page = await spaces.fetchChildren(spaceId, from);
            setRooms((before) => (from && before ? [...before, ...page.rooms] : page.rooms));
            setNext(page.next);
        },
        [spaces, spaceId],
    );
    useEffect(() => {
        setRooms(null);
        setFailed(false);
        load().catch(() => setFailed(true));
    }, [load]);
    const mayAdd = space !== null && isAllowed(space.powerLevels, client.session.userId, "children");
    return (
        <main className="main" data-region="room">
            <header>
                {phone && (
                    <Link to={{ page: "chats" }} className="ib" aria-label={t("shell.back")}>
                        <ChevronLeft className="i" aria-hidden="true" />
                    </Link>
                )}
                <h2 className="grow ell">{space ? <Name of={space.name} /> : t("explore.space")}</h2>
            </header>
            <div className="page explore">
                {space && (
                    <div className="person-head">
                        <MxcAvatar id={space.id} name={space.name} mxc={space.avatar} kind="room" size="xl" />
                        <div className="grow">
                            <h3>
                                <Name of={space.name} />
                            </h3>
                            <p className="sm dim">{t("explore.people", { count: space.members })}</p>
                            {space.topic && (
                                <p className="sm muted">
                                    <bdi>{space.topic}</bdi>
                                </p>
                            )}
                        </div>
                    </div>
                )}
                {space && (
                    <div className="row wrap">
                        {mayAdd && (
                            <Button onClick={() => setDialog("add")}>
                                <Plus className="i" aria-hidden="true" />
                                {t("explore.add")}
                            </Button>
                        )}
                        <Button onClick={() => setDialog("invite")}>
                            <UserPlus className="i" aria-hidden="true" />
                            {t("explore.invite")}
                        </Button>
                        <Button onClick={() => openRoomSettings.set({ roomId: spaceId, what: "settings" })}>
                            <Gear className="i" aria-hidden="true" />
                            {t("explore.settings")}
                        </Button>
                        <Button variant="plain" onClick={() => setDialog("leave")}>
                            {t("explore.leave")}
                        </Button>
                    </div>
                )}
                <ErrorLine error={action.error} />
                {hasFailed && !rooms && <ErrorLine error="errors.notLoaded" />}
                {rooms?.length === 0 && <EmptyState title={t("explore.empty")}>{t("explore.emptyText")}</EmptyState>}
                <ul className="seen-list" aria-busy={rooms === null && !hasFailed}>
                    {rooms?.map((room) => (
                        <li key={room.id}>
                            <RoomPreviewRow
                                room={room}
                                knocked={knocks.some((one) => one.id === room.id)}
                                onRemove={
                                    mayAdd
                                        ? () =>
                                              void run(async () => {
                                                  await spaces.removeChild(spaceId, room.id);
                                                  return load();
                                              })
                                        : undefined
                                }
                            />
                        </li>
                    ))}
                </ul>
                {next && (
                    <div>
                        <Button onClick={() => void run(() => load(next))}>{t("explore.more")}</Button>
                    </div>
                )}
            </div>
            {space && dialog === "add" && (
                <AddRooms
                    space={space}
                    inside={rooms ?? []}
                    onClose={() => {
                        setDialog(null);
                        return void run(() => load());
                    }}
                />
            )}
            {space && dialog === "invite" && <InviteDialog room={space} onClose={() => setDialog(null)} />}
            {space && dialog === "leave" && <LeaveDialog room={space} onClose={() => setDialog(null)} />}
        </main>
    );
}

function AddRooms({
    space,
    inside,
    onClose,
}: {
    space: RoomDetails;
    inside: readonly RoomPreview[];
    onClose: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction();
    const rooms = useStore(client.rooms);
    const [chosen, setChosen] = useState<readonly string[]>([]);
    const known = new Set([space.id, ...inside.map((one) => one.id)]);
    const offered = rooms.filter((room) => room.kind === "room" && room.membership === "join" && !known.has(room.id));
    const toggle = (id: string): void =>
        setChosen(chosen.includes(id) ? chosen.filter((one) => one !== id) : [...chosen, id]);
    const add = async (): Promise<void> => {
        const spaces = new SpaceActions(client.sdk);
        const done = await action.run(async () => {
            for (const id of chosen) await spaces.addChild(space.id, id);
        });
        if (done) onClose();
    };
    return (
        <Dialog
            title={t("explore.add")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" disabled={action.busy || chosen.length === 0} onClick={() => void add()}>
                        {t("explore.addAct")}
                    </Button>
                </>
            }
        >
            {offered.length === 0 && <p className="muted">{t("explore.addNone")}</p>}
            <ul className="stack">
                {offered.slice(0, 300).map((room) => (
                    <li key={room.id}>
                        <label className="row">
                            <input
                                type="checkbox"
                                checked={chosen.includes(room.id)}
                                onChange={() => toggle(room.id)}
                            />
                            <MxcAvatar id={room.id} name={room.name} mxc={room.avatar} kind="room" size="s" />
                            <Name of={room.name} className="ell" />
                        </label>
                    </li>
                ))}
            </ul>
            <ErrorLine error={action.error} />
        </Dialog>
    );
}
