/** The button that calls a colleague's extension from the browser, in a meeting of its own. */
import { Phone } from "lucide-react";
import type { ReactNode } from "react";
import type { Calls } from "../../client/calls/calls.ts";
import { isRunning, telephonesOf } from "../../client/calls/telephoneList.ts";
import { TelephonesApi } from "../../client/calls/telephonesApi.ts";
import { admission } from "../../client/meetings/entering.ts";
import { Button } from "../../design/Button.tsx";
import { useTelephony } from "../data/useTelephony.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { useCalls } from "./callsOf.ts";
import { minimised } from "./callView.ts";
import { announceFailure, whyNotDialled } from "./telephoneTexts.ts";

interface Props {
    userId: string;
    number: string;
    /** Dials with the device's own phone app. It is shown where the server cannot call. */
    link: ReactNode;
    onCall: () => void;
}

export default function CallDeskPhone({ userId, number, link, onCall }: Props) {
    const t = useTranslation();
    const calls = useCalls();
    const action = useAsyncAction();
    if (!useTelephony() || !("RTCPeerConnection" in globalThis)) return link;

    const call = (): Promise<void> =>
        callDeskPhone(calls, userId).then(onCall, (error) => action.fail(whyNotDialled(error)));

    return (
        <>
            <Button busy={action.busy} disabled={action.busy} onClick={() => void action.run(call)}>
                <Phone className="i" aria-hidden="true" />
                {t("telephones.deskPhone", { number })}
            </Button>
            {action.error && link}
            <ErrorLine error={action.error} />
        </>
    );
}

async function callDeskPhone(calls: Calls, userId: string): Promise<void> {
    const { meeting_id, room_id, telephone } = await new TelephonesApi(calls.sdk).callDeskPhone({ user_id: userId });
    const list = telephonesOf(calls.sdk, meeting_id);

    // With a busy line, the meeting can be over before this device knows its room.
    const over = new AbortController();
    void list.follow(telephone).then((outcome) => {
        announceFailure(outcome);
        if (!outcome || !isRunning(outcome)) over.abort();
    });

    try {
        await admission(calls.sdk, room_id, over.signal);
        minimised.set(false);
        await calls.join(room_id, { microphone: true, camera: false });
    } catch (error) {
        await list.refresh();
        if (over.signal.aborted) return;

        await list.hangUp(telephone);
        throw error;
    }
}
