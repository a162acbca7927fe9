/** Content that other apps share, or files that are opened with the installed client: the user selects a chat for it. */
import { useEffect, useState } from "react";
import { filterRooms } from "../../model/roomSummary.ts";
import { FILE_ENTRY, FILE_NAME_HEADER, SHARE_CACHE, SHARE_QUERY, TEXT_ENTRY } from "../../model/sharedContent.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { addAttachments } from "../composer/attachments.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";

interface Shared {
    text: string;
    files: readonly File[];
}

interface LaunchQueue {
    setConsumer(consumer: (launch: { files?: readonly { getFile(): Promise<File> }[] }) => void): void;
}

const ROOMS_MAX = 60;

export default function ShareLayer() {
    const [shared, setShared] = useState<Shared | null>(null);
    useEffect(() => {
        void takeShared().then((content) => content && setShared(content));
        const { launchQueue } = globalThis as { launchQueue?: LaunchQueue };
        launchQueue?.setConsumer(({ files = [] }) => {
            if (files.length === 0) return;
            void Promise.all(files.map((one) => one.getFile())).then((opened) =>
                setShared({ text: "", files: opened }),
            );
        });
    }, []);
    return shared && <ShareDialog shared={shared} onClose={() => setShared(null)} />;
}

/** Reads what the service worker has stored, and deletes it. */
async function takeShared(): Promise<Shared | null> {
    if (!new URLSearchParams(location.search).has(SHARE_QUERY)) return null;
    history.replaceState(null, "", location.pathname);
    const cache = await caches.open(SHARE_CACHE);
    const text = (await (await cache.match(TEXT_ENTRY))?.text()) ?? "";
    const files: File[] = [];
    for (const request of await cache.keys()) {
        if (!new URL(request.url).pathname.startsWith(FILE_ENTRY)) continue;
        const response = await cache.match(request);
        if (!response) continue;
        const blob = await response.blob();
        const name = decodeURIComponent(response.headers.get(FILE_NAME_HEADER) ?? "");
        files.push(new File([blob], name || "file", { type: blob.type }));
    }
    await caches.delete(SHARE_CACHE);
    return text !== "" || files.length > 0 ? { text, files } : null;
}

function ShareDialog({ shared, onClose }: { shared: Shared; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const rooms = useStore(client.rooms);
    const [words, setWords] = useState("");
    const shown = filterRooms(rooms, "all", words)
        .filter((room) => !room.fromCache && client.sdk.getRoom(room.id)?.maySendMessage())
        .slice(0, ROOMS_MAX);
    const choose = (roomId: string): void => {
        addAttachments(client.drafts.of(roomId, null).files, shared.files, client.media.uploadBytesMax);
        client.drafts.append(roomId, shared.text);
        onClose();
        router.go({ page: "chats", room: roomId });
    };
    return (
        <Dialog title={t("timeline.shareTo")} closeLabel={t("shell.close")} onClose={onClose}>
            <input
                className="in"
                type="search"
                value={words}
                placeholder={t("timeline.findRoom")}
                aria-label={t("timeline.findRoom")}
                onChange={(event) => setWords(event.target.value)}
                onKeyDown={(event) => event.key === "Enter" && shown[0] && choose(shown[0].id)}
            />
            <ul className="people-select">
                {shown.map((room) => (
                    <li key={room.id}>
                        <button type="button" className="prow" onClick={() => choose(room.id)}>
                            <MxcAvatar
                                id={room.person ?? room.id}
                                name={room.name}
                                mxc={room.avatar}
                                kind={room.kind}
                            />
                            <Name of={room.name} className="nm ell" />
                        </button>
                    </li>
                ))}
            </ul>
        </Dialog>
    );
}
