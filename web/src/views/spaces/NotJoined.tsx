/** A room that this user has not joined: its preview, and how to join. */
import { useEffect, useMemo, useState } from "react";
import { Directory, OwnKnocks } from "../../client/rooms/directory.ts";
import { roomRemovalOf, type RoomRemoval } from "../../client/rooms/roomRemoval.ts";
import type { RoomPreview } from "../../client/rooms/spaces.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { Trans } from "../Trans.tsx";
import { RoomPreviewRow } from "./RoomPreviewRow.tsx";
import { isRemoteFailure, toFailure, type FailureKind } from "../../client/failures.ts";
import { viaIn } from "../../model/permalink.ts";
import { errorMessage } from "../errorMessage.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import "../people/people.css";
import "../roomPanel/roomPanel.css";
import "./spaces.css";

export default function NotJoined({ roomId, event }: { roomId: string; event?: string }) {
    const t = useTranslation();
    const client = useClient();
    const rooms = useStore(client.rooms);
    const isFederated = useStore(client.sites) !== null;
    const knocks = useStore(useMemo(() => new OwnKnocks(client.sdk), [client]));
    const [room, setRoom] = useState<RoomPreview | null | undefined>(undefined);
    const [failure, setFailure] = useState<FailureKind | null>(null);
    const [via] = useState(() => {
        const route = router.getSnapshot();
        return (route.page === "chats" && route.via) || viaIn(location.search);
    });
    useEffect(() => {
        let here = true;
        new Directory(client.sdk).summary(roomId, via).then(
            (found) => here && setRoom(found),
            (error: unknown) => {
                if (!here) return;
                setRoom(null);
                if (isRemoteFailure(error) || toFailure(error).kind === "offline") setFailure(toFailure(error).kind);
            },
        );
        return () => {
            here = false;
        };
    }, [client, roomId, via]);
    // An alias may refer to a joined room.
    const joined = room && rooms.some((one) => one.id === room.id && one.membership === "join");
    useEffect(() => {
        if (joined)
            router.go(
                room.isSpace
                    ? { page: "chats", view: "space", space: room.id }
                    : { page: "chats", room: room.id, event },
                "replace",
            );
    }, [joined, room, event]);
    const parted = roomRemovalOf(client.sdk, roomId);
    // Empty until the server has answered, to avoid a wrong "not found".
    if (joined || (room === undefined && !parted)) return null;
    if (!room) {
        if (parted) return <RemovalText parted={parted} />;
        if (isFederated && via.length > 0 && !failure) return <RemoteRoom roomId={roomId} via={via} />;
        return (
            <EmptyState
                title={t(failure === "offline" ? "shell.partFailed" : "timeline.noRoom")}
                action={<Button onClick={() => router.go({ page: "chats" })}>{t("timeline.toList")}</Button>}
            >
                {t(failure ? errorMessage(failure) : "timeline.noRoomText")}
            </EmptyState>
        );
    }
    return (
        <div className="stack">
            {parted && <RemovalText parted={parted} />}
            <div className="card not-in">
                <RoomPreviewRow room={room} knocked={knocks.some((one) => one.id === room.id)} />
            </div>
        </div>
    );
}

/** Other servers may let somebody join a room that they do not describe. If not, the attempt says why. */
function RemoteRoom({ roomId, via }: { roomId: string; via: readonly string[] }) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction();
    const join = async (): Promise<void> =>
        router.go({ page: "chats", room: await new Directory(client.sdk).join(roomId, via) }, "replace");
    return (
        <div className="stack">
            <EmptyState
                title={t("sites.remoteRoom")}
                action={
                    <Button variant="primary" disabled={action.busy} onClick={() => void action.run(join)}>
                        {t("explore.join")}
                    </Button>
                }
            >
                {t("sites.remoteRoomText", { server: via.join(", ") })}
            </EmptyState>
            <ErrorLine error={action.error} />
        </div>
    );
}

const REMOVAL_TEXTS = {
    closed: "explore.roomClosed",
    group: "explore.roomOfGroup",
    removed: "explore.roomRemoved",
    banned: "explore.roomBanned",
} as const;

function RemovalText({ parted: { room, how, by, reason } }: { parted: RoomRemoval }) {
    const t = useTranslation();
    return (
        <EmptyState
            title={<Trans of={REMOVAL_TEXTS[how]} name={<Name of={room} />} />}
            action={<Button onClick={() => router.go({ page: "chats" })}>{t("timeline.toList")}</Button>}
        >
            {how === "closed" || how === "group" ? (
                t(how === "closed" ? "explore.roomClosedText" : "explore.roomOfGroupText")
            ) : (
                <Trans
                    of={reason ? "explore.partedWhy" : "explore.partedBy"}
                    who={<Name of={by} />}
                    reason={<Name of={reason} />}
                />
            )}
        </EmptyState>
    );
}
