/** The buttons in the header of a room that start its call, or join it. */
import { BellRing, Phone, PhoneOff, Video } from "lucide-react";
import { callsAvailable } from "../../client/calls/availability.ts";
import { roomClasses } from "../../client/compliance/status.ts";
import { toasts } from "../../design/Toasts.tsx";
import { RUNG_PEOPLE_MAX } from "../../model/callList.ts";
import { isAlertService } from "../../model/names.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useTranslation } from "../useTranslation.ts";
import { startAndRing, startCall, useCalls } from "./callsOf.ts";
import { minimised } from "./callView.ts";
import { useClient } from "../ClientContext.ts";

const FACES_MAX = 3;

export default function CallButtons({ room }: { room: RoomSummary }) {
    const t = useTranslation();
    const phone = useMedia(PHONE);
    const calls = useCalls();
    const active = useStore(calls.active);
    const available = useStore(callsAvailable);
    const people = useStore(calls.running).has(room.id) ? calls.peopleIn(room.id) : [];
    const { maySend } = useStore(useClient().timeline(room.id));
    const rules = useStore(roomClasses)[room.id]?.class;
    const count = people.length;
    if (active?.roomId === room.id) {
        return (
            <Button size="small" variant="primary" onClick={() => minimised.set(false)}>
                <Phone className="i s" aria-hidden="true" />
                <span className={phone ? "sr" : undefined}>{t("calls.back")}</span>
            </Button>
        );
    }
    if (!available || isAlertService(room.person)) return null;
    if (rules?.forbids_calls) return <CallsForbidden by={rules.name} />;
    if (count > 0) {
        const label = t("calls.joinCount", { count });
        return (
            <Button
                size="small"
                variant="primary"
                aria-label={label}
                title={people.map((person) => person.name).join(", ")}
                onClick={() => startCall(calls, room.id, false)}
            >
                <Phone className="i s" aria-hidden="true" />
                {phone ? count : t("calls.join")}
                {!phone && (
                    <span className="call-faces" aria-hidden="true">
                        {people.slice(0, FACES_MAX).map(({ id, name, avatar }) => (
                            <MxcAvatar key={id} id={id} name={name} mxc={avatar} size="x" />
                        ))}
                    </span>
                )}
            </Button>
        );
    }
    // Readers join the calls of those who write.
    if (!maySend) return null;
    return (
        <>
            <IconButton label={t("calls.call")} onClick={() => startCall(calls, room.id, false)}>
                <Phone className="i" aria-hidden="true" />
            </IconButton>
            <IconButton label={t("calls.videoCall")} onClick={() => startCall(calls, room.id, true)}>
                <Video className="i" aria-hidden="true" />
            </IconButton>
            {room.kind === "room" && room.members > 1 && room.members <= RUNG_PEOPLE_MAX && !phone && (
                <IconButton label={t("callOthers.ringAll")} onClick={() => startAndRing(calls, room.id)}>
                    <BellRing className="i" aria-hidden="true" />
                </IconButton>
            )}
        </>
    );
}

/** A button rather than a tooltip, so that touch screens show the reason too. */
function CallsForbidden({ by }: { by: string }) {
    const title = useTranslation()("callOthers.forbidden", { name: by });
    return (
        <IconButton label={title} onClick={() => toasts.show({ title })}>
            <PhoneOff className="i" aria-hidden="true" />
        </IconButton>
    );
}
