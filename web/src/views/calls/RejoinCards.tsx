/** Offers the calls that a reload has interrupted. It takes a click, because a page must not open a microphone by itself. */
import { Phone } from "lucide-react";
import { useReducer } from "react";
import { orderOf } from "../../client/calls/callOrder.ts";
import { interruptedCalls, noteCall, type InterruptedCall } from "../../client/calls/interruptedCalls.ts";
import { sendHangUp } from "../../client/calls/leaving.ts";
import { telephonesOf } from "../../client/calls/telephoneList.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useRoom } from "../rooms/useRoom.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { useCalls } from "./callsOf.ts";

export function RejoinCards() {
    const calls = useCalls();
    const [, refresh] = useReducer((count: number) => count + 1, 0);
    const shown = [useStore(calls.lines.active), useStore(calls.lines.held), ...useStore(calls.incoming)];

    return interruptedCalls()
        .filter(({ roomId }) => !shown.some((call) => call?.roomId === roomId))
        .map((call) => <RejoinCard key={call.roomId} call={call} onLeft={refresh} />);
}

function RejoinCard({ call: { roomId, microphone, camera }, onLeft }: { call: InterruptedCall; onLeft: () => void }) {
    const t = useTranslation();
    const calls = useCalls();
    const room = useRoom(roomId);
    const members = useStore(calls.running).get(roomId) ?? [];

    const isDirect = calls.isDirect(roomId);
    const isOver = isDirect && members.every(({ userId }) => userId === calls.sdk.getUserId());
    if (!room || isOver) return null;

    const rejoin = (): void => void calls.join(roomId, { microphone, camera, announce: "none" }).catch(showError);
    const leave = (): void => {
        noteCall(roomId, null);
        onLeft();
        if (isDirect) sendHangUp(calls.sdk, roomId).catch(showError);

        const sdkRoom = calls.sdk.getRoom(roomId);
        const order = sdkRoom && orderOf(calls.sdk, sdkRoom);
        const meetingId = order?.isPhoneCall && order.getSnapshot().meetingId;
        if (meetingId) telephonesOf(calls.sdk, meetingId).hangUpAll().catch(showError);
    };

    return (
        <section className="call-card compact" role="alertdialog" aria-label={t("calls.interrupted")}>
            <h2>
                <Name of={room.name} />
            </h2>
            <p>{t("calls.interrupted")}</p>
            <div className="row wrap">
                <Button variant="primary" onClick={rejoin}>
                    <Phone className="i" aria-hidden="true" />
                    {t("calls.rejoin")}
                </Button>
                <Button onClick={leave}>{t("calls.leave")}</Button>
            </div>
        </section>
    );
}
