/** The header of the room list: selects a space, and leads to more rooms. */
import { ChevronDown, Compass, Plus, CheckCheck, NotebookPen } from "lucide-react";
import { Suspense, useState } from "react";
import { Menu, type MenuItem } from "../../design/Menu.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { spaceFilter } from "../state/spaceFilter.ts";
import { useSpaces } from "../data/useSpaces.ts";
import { lazy } from "../lazy.tsx";
import { markAllRead, openNotes } from "../../client/rooms/allChats.ts";
import { useClient } from "../ClientContext.ts";
import { showError } from "../showError.ts";
import "./spaces.css";

const NewSpace = lazy(() => import("./NewSpace.tsx").then((file) => ({ default: file.NewSpace })));

const SHOWN_MAX = 30;

export function SpaceMenu() {
    const t = useTranslation();
    const spaces = useSpaces();
    const chosen = useStore(spaceFilter);
    const [making, setMaking] = useState(false);
    const client = useClient();
    const synced = useStore(client.synced);
    const current = spaces.find((one) => one.id === chosen);
    const items: (MenuItem | "line")[] = [];
    if (spaces.length > 0) {
        items.push({ label: t("spaces.all"), checked: !current, onSelect: () => spaceFilter.choose(null) });
        for (const space of spaces.slice(0, SHOWN_MAX)) {
            items.push({
                label: space.name,
                checked: space.id === current?.id,
                icon: <MxcAvatar id={space.id} name={space.name} mxc={space.avatar} kind="room" size="x" />,
                onSelect: () => spaceFilter.choose(space.id),
            });
        }
        items.push("line");
    }
    items.push(
        {
            label: t("spaces.explore"),
            icon: <Compass className="i" aria-hidden="true" />,
            onSelect: () => router.go({ page: "chats", view: "explore" }),
        },
        {
            label: t("spaces.newSpace"),
            icon: <Plus className="i" aria-hidden="true" />,
            onSelect: () => setMaking(true),
        },
    );
    if (synced)
        items.push(
            "line",
            {
                label: t("messages.notes"),
                icon: <NotebookPen className="i" aria-hidden="true" />,
                onSelect: () =>
                    void openNotes(client, t("messages.notes")).then(
                        (room) => router.go({ page: "chats", room }),
                        showError,
                    ),
            },
            {
                label: t("messages.readAll"),
                icon: <CheckCheck className="i" aria-hidden="true" />,
                onSelect: () => void markAllRead(client).catch(showError),
            },
        );
    return (
        <h1 className="space-head">
            <Menu
                trigger={
                    <button type="button" className="space-button" title={t("spaces.choose")}>
                        <span className="ell">{current ? <Name of={current.name} /> : t("shell.chats")}</span>
                        <ChevronDown className="i s dim" aria-hidden="true" />
                    </button>
                }
                align="start"
                items={items}
            />
            {making && (
                <Suspense fallback={null}>
                    <NewSpace onClose={() => setMaking(false)} />
                </Suspense>
            )}
        </h1>
    );
}
