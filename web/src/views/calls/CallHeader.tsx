/** The room of the call, who is there, how long it lasts, and the layout. */
import type { CallTrust } from "../../client/calls/callTrust.ts";
import { SecurityButton, UnverifiedLine } from "./CallSecurity.tsx";
import { Hand, LayoutGrid, Lock, Maximize, Minimize2, UserRound, Users } from "lucide-react";
import { useEffect, useState } from "react";
import type { ActiveCallState } from "../../client/calls/activeCall.ts";
import { formatDuration } from "../../model/files.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { isShown } from "../../model/telephones.ts";
import { IconButton } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useTranslation } from "../useTranslation.ts";
import type { Layout } from "./CallStage.tsx";
import { callPanel, minimised } from "./callView.ts";
import { TelephoneNotice, useTelephoneWarning } from "./TelephoneNotice.tsx";

export type CallRoom = Pick<RoomSummary, "id" | "name" | "avatar" | "kind" | "encrypted"> & Partial<RoomSummary>;

interface CallHeaderProps {
    room: CallRoom | undefined;
    trust: CallTrust | undefined;
    /** A call to a desk phone is never encrypted end to end, not even while it rings. */
    isPhoneCall?: boolean;
    hasPeople: boolean;
    canMinimise: boolean;
    state: ActiveCallState;
    layout: Layout;
    onLayout: (layout: Layout) => void;
    onFullScreen: () => void;
}

export function CallHeader({
    room,
    trust,
    state,
    layout,
    onLayout,
    onFullScreen,
    isPhoneCall,
    hasPeople,
    canMinimise,
}: CallHeaderProps) {
    const t = useTranslation();
    const everybody = [...state.participants, ...state.listeners];
    const count = new Set(everybody.map((one) => one.person.id)).size;
    const hands = everybody.filter((one) => one.hand).length;
    const isOpen = useStore(callPanel) === "people";

    const warning = useTelephoneWarning(trust);
    const isEncrypted = room?.encrypted && !isPhoneCall && !isShown(warning);
    return (
        <header>
            {room && <MxcAvatar id={room.person ?? room.id} name={room.name} mxc={room.avatar} kind={room.kind} />}
            <div className="grow">
                <h1 className="ell">
                    <Name of={room?.name ?? ""} />
                </h1>
                <p className="sm dim ell">
                    {isEncrypted && <Lock className="i s" aria-hidden="true" />}{" "}
                    {t(isEncrypted ? "calls.encryptedPeople" : "calls.people", { count })}
                    {warning === "possible" && !isPhoneCall && ` · ${t("telephones.allowed")}`}
                </p>
                {trust && <UnverifiedLine trust={trust} />}
            </div>
            {trust && <SecurityButton trust={trust} />}
            {state.since && <Duration since={state.since} />}
            {hasPeople && (
                <IconButton
                    label={t("meetings.people")}
                    aria-pressed={isOpen}
                    onClick={() => callPanel.set(isOpen ? null : "people")}
                >
                    <Users className="i" aria-hidden="true" />
                    {hands > 0 && (
                        <span className="call-count" aria-hidden="true" data-count={hands}>
                            <Hand className="i s" />
                        </span>
                    )}
                </IconButton>
            )}
            <IconButton
                label={t(layout === "grid" ? "calls.speakerView" : "calls.grid")}
                onClick={() => onLayout(layout === "grid" ? "speaker" : "grid")}
            >
                {layout === "grid" ? (
                    <UserRound className="i" aria-hidden="true" />
                ) : (
                    <LayoutGrid className="i" aria-hidden="true" />
                )}
            </IconButton>
            <IconButton label={t("calls.fullScreen")} className="wide-only" onClick={onFullScreen}>
                <Maximize className="i" aria-hidden="true" />
            </IconButton>
            {canMinimise && (
                <IconButton label={t("calls.smaller")} onClick={() => minimised.set(true)}>
                    <Minimize2 className="i" aria-hidden="true" />
                </IconButton>
            )}
            <TelephoneNotice trust={trust} />
        </header>
    );
}

function Duration({ since }: { since: number }) {
    const [now, setNow] = useState(since);
    useEffect(() => {
        const timer = setInterval(() => setNow(Date.now()), 1_000);
        return () => clearInterval(timer);
    }, []);
    return <time className="sm muted tnum">{formatDuration(now - since)}</time>;
}
