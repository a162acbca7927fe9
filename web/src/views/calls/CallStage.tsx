/** The pictures of a call: a shared screen or the speaker next to the others, or all in the same size. */
import { Hand, MicOff, Pin, PinOff, ScreenShare } from "lucide-react";
import { useEffect, useRef, useState, type CSSProperties } from "react";
import type { CallParticipant, Picture } from "../../client/calls/participants.ts";
import { IconButton } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { bestColumns } from "../../model/tileLayout.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";

export type Layout = "grid" | "speaker";

interface CallStageProps {
    participants: readonly CallParticipant[];
    layout: Layout;
}

export function CallStage({ participants, layout }: CallStageProps) {
    const t = useTranslation();
    const [pinned, setPinned] = useState<string | null>(null);
    const sharing = participants.find((one) => one.screen && !one.own) ?? participants.find((one) => one.screen);
    const speaker = useSpeaker(participants);
    const large = participants.find((one) => one.id === pinned) ?? (layout === "speaker" ? speaker : undefined);
    const pin = (id: string): void => setPinned((before) => (before === id ? null : id));
    if (sharing?.screen && large?.id !== pinned) {
        return (
            <div className="call-stage beside">
                <section className="call-screen" aria-label={t("calls.screenOf", { name: sharing.person.name })}>
                    <Video picture={sharing.screen} />
                    <span className="call-label">
                        <ScreenShare className="i s" aria-hidden="true" />
                        <span>
                            <Trans of="calls.shares" name={<Name of={sharing.person.name} />} />
                        </span>
                    </span>
                </section>
                <Tiles participants={participants} pinned={pinned} onPin={pin} />
            </div>
        );
    }
    if (large && participants.length > 1) {
        return (
            <div className="call-stage beside">
                <Tiles participants={[large]} pinned={pinned} onPin={pin} />
                <Tiles participants={participants.filter((one) => one !== large)} pinned={pinned} onPin={pin} />
            </div>
        );
    }
    return (
        <div className="call-stage">
            <Tiles participants={participants} pinned={pinned} onPin={pin} />
        </div>
    );
}

/** Who speaks, or spoke last: the picture must not jump in every pause. */
function useSpeaker(participants: readonly CallParticipant[]): CallParticipant | undefined {
    const last = useRef<string | null>(null);
    const speaking = participants.find((one) => one.speaking && !one.own);
    useEffect(() => {
        if (speaking) last.current = speaking.id;
    }, [speaking]);
    return speaking ?? participants.find((one) => one.id === last.current) ?? participants.find((one) => !one.own);
}

interface PinProps {
    pinned: string | null;
    onPin: (id: string) => void;
}

function Tiles({ participants, ...pin }: { participants: readonly CallParticipant[] } & PinProps) {
    const list = useRef<HTMLUListElement>(null);
    const [area, setArea] = useState({ width: innerWidth, height: innerHeight });
    useEffect(() => {
        const observer = new ResizeObserver(([entry]) => entry && setArea(entry.contentRect));
        if (list.current) observer.observe(list.current);
        return () => observer.disconnect();
    }, []);
    const columns = bestColumns(participants.length, area.width, area.height);
    return (
        <ul ref={list} className="call-tiles" style={{ "--columns": columns } as CSSProperties}>
            {participants.map((one) => (
                <Tile key={one.id} participant={one} {...pin} />
            ))}
        </ul>
    );
}

function Tile({ participant, pinned, onPin }: { participant: CallParticipant } & PinProps) {
    const t = useTranslation();
    const { id, person, own, speaking, muted, camera, paused, soundMissing, line, hand, reaction } = participant;
    const PinIcon = pinned === id ? PinOff : Pin;
    const classes = [
        "call-tile",
        speaking ? "speaks" : "",
        line === "lost" || line === "unreachable" ? "lost" : "",
        paused ? "paused" : "",
    ]
        .filter(Boolean)
        .join(" ");
    const notes = [
        own ? t("calls.you") : "",
        line === "weak" && !own ? t("calls.weak") : "",
        participant.holding ? t("calls.isHolding") : "",
        soundMissing ? t("calls.soundMissing") : "",
        line === "lost" ? t("calls.lost") : "",
        line === "unreachable" ? t("calls.unreachable") : "",
    ].filter(Boolean);
    return (
        <li className={classes} onDoubleClick={() => onPin(id)} data-user={person.id}>
            {/* A paused picture stays attached. Otherwise the server would never resume it. */}
            {camera && <Video picture={camera} own={own} />}
            {(!camera || paused) && <MxcAvatar id={person.id} name={person.name} mxc={person.avatar} size="xl" />}
            <span className="call-gestures">
                {hand && (
                    <span className="call-hand" role="img" aria-label={t("calls.handRaised", { name: person.name })}>
                        <Hand className="i" aria-hidden="true" />
                    </span>
                )}
                {reaction}
            </span>
            <IconButton
                className="call-pin"
                label={t("calls.pin", { name: person.name })}
                aria-pressed={pinned === id}
                onClick={() => onPin(id)}
            >
                <PinIcon className="i s" aria-hidden="true" />
            </IconButton>
            <span className="call-name">
                {muted && (
                    <>
                        <MicOff className="i s" aria-hidden="true" />
                        <span className="sr">{t("calls.isMuted")}</span>
                    </>
                )}
                <b>
                    <Name of={person.name} />
                </b>
                {notes.map((note) => (
                    <span key={note}>{note}</span>
                ))}
            </span>
        </li>
    );
}

export function Video({ picture, own = false }: { picture: Picture; own?: boolean }) {
    const element = useRef<HTMLVideoElement>(null);
    useEffect(() => (element.current ? picture.attach(element.current) : undefined), [picture]);
    return <video ref={element} className={own ? "own" : ""} muted playsInline autoPlay />;
}
