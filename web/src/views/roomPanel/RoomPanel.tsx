/** The panel next to a room: details, thread, search or pinned messages. */
import { Suspense } from "react";
import { lazy } from "../lazy.tsx";
import { language } from "../../i18n/i18n.ts";
import "./roomPanel.css";

const Details = lazy(() => import("./Details.tsx"));
const RoomSearch = lazy(() => language.loadNamespace("rooms").then(() => import("../search/RoomSearch.tsx")));
const SidePanel = lazy(() => import("./SidePanel.tsx"));

interface Props {
    roomId: string;
    panel: "details" | "thread" | "search" | "pinned";
    thread?: string;
}

export default function RoomPanel({ roomId, panel, thread }: Props) {
    return (
        <Suspense fallback={<aside className="pane flat" />}>
            {panel === "thread" && thread && <SidePanel key={thread} roomId={roomId} root={thread} />}
            {panel === "pinned" && <SidePanel key={roomId} roomId={roomId} />}
            {panel === "search" && <RoomSearch key={roomId} roomId={roomId} />}
            {panel === "details" && <Details key={roomId} roomId={roomId} />}
        </Suspense>
    );
}
