/** Calls that ring, and calls that groups have started. */
import { MessageSquare, Phone, PhoneOff, Video } from "lucide-react";
import { useEffect } from "react";
import type { IncomingCall } from "../../client/calls/calls.ts";
import { serverNow } from "../../client/serverTime.ts";
import { isQuiet } from "../../model/notifications.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { t as translate } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { notificationPreferences } from "../notifications/preferences.ts";
import { router } from "../router.ts";
import { showError } from "../showError.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import { joinAtOnce, startCall, useCalls } from "./callsOf.ts";
import { lobby } from "./callView.ts";
import { notifyInBackground } from "./notify.ts";
import { ring } from "./ringtone.ts";

export function IncomingCalls() {
    const calls = useCalls();
    const active = useStore(calls.active);
    const answered = [active?.roomId, useStore(lobby)?.roomId];
    const incoming = useStore(calls.incoming).filter((call) => !answered.includes(call.roomId));
    // During a call, another one is only shown.
    useRingtone(incoming, active === null);
    return incoming.map((call) => <IncomingCard key={call.invitationId} call={call} />);
}

function useRingtone(incoming: readonly IncomingCall[], free: boolean): void {
    const client = useClient();
    const ringing = incoming.find((call) => call.rings);
    useEffect(() => {
        const quiet = isQuiet(client.notificationSettings.getSnapshot().quiet, new Date(serverNow()));
        if (!ringing || quiet) return;
        const stop = free && notificationPreferences.getSnapshot().sounds ? ring() : undefined;
        const shown = notifyInBackground(
            translate("calls.incoming", { name: ringing.caller.name }),
            `call ${ringing.roomId}`,
        );
        return () => {
            stop?.();
            shown?.close();
        };
    }, [client, ringing, free]);
}

function IncomingCard({ call }: { call: IncomingCall }) {
    const t = useTranslation();
    const calls = useCalls();
    const room = useClient().rooms.find(call.roomId);
    const name = <Name of={call.caller.name} />;
    const decline = (): void => void calls.decline(call).catch(showError);
    return (
        <section
            className={call.rings ? "call-card rings" : "call-card"}
            role="alertdialog"
            aria-label={t("calls.controls")}
        >
            <MxcAvatar id={call.caller.id} name={call.caller.name} mxc={call.caller.avatar} size="xl" />
            <h2 aria-live="assertive">
                {call.rings ? (
                    <Trans of={call.video ? "calls.incomingVideo" : "calls.incoming"} name={name} />
                ) : (
                    <Trans of="calls.started" name={name} room={<Name of={room?.name ?? ""} />} />
                )}
            </h2>
            <div className="call-answers">
                <Button
                    variant="primary"
                    size="big"
                    onClick={() => (call.rings ? joinAtOnce : startCall)(calls, call.roomId, false)}
                >
                    <Phone className="i" aria-hidden="true" />
                    {t(call.rings ? "calls.answer" : "calls.join")}
                </Button>
                {call.video && (
                    <Button size="big" onClick={() => (call.rings ? joinAtOnce : startCall)(calls, call.roomId, true)}>
                        <Video className="i" aria-hidden="true" />
                        {t("calls.answerVideo")}
                    </Button>
                )}
                <Button size="big" onClick={decline}>
                    <PhoneOff className="i" aria-hidden="true" />
                    {t("calls.notNow")}
                </Button>
                {call.rings && (
                    <Button
                        variant="plain"
                        onClick={() => {
                            decline();
                            router.go({ page: "chats", room: call.roomId });
                        }}
                    >
                        <MessageSquare className="i" aria-hidden="true" />
                        {t("calls.write")}
                    </Button>
                )}
            </div>
        </section>
    );
}
