/** A host allows and calls telephones. Those that wait or have joined are listed with the other guests. */
import { PhoneOutgoing, X } from "lucide-react";
import { useState } from "react";
import type { CallOrder } from "../../client/calls/callOrder.ts";
import { MeetingsApi } from "../../client/calls/meetingsApi.ts";
import { isRunning, telephonesOf, type TelephoneList } from "../../client/calls/telephoneList.ts";
import type { Telephone } from "../../client/calls/telephonesApi.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { Switch } from "../../design/Switch.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { errorMessage } from "../errorMessage.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { DialDialog } from "./DialDialog.tsx";
import { DialIn } from "./DialIn.tsx";
import { announceFailure, PHONE_STATES, whyNotDialled } from "./telephoneTexts.ts";

/** These are listed as guests, or have been ended by a host. */
const UNLISTED: readonly Telephone["state"][] = ["waiting", "connected", "cancelled", "removed", "closed"];

export function TelephoneControls({ order, meetingId }: { order: CallOrder; meetingId: string }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const { allowsTelephones } = useStore(order);
    const { value: details } = useServerData(wholeClient, ["meeting", meetingId, allowsTelephones], () =>
        new MeetingsApi(sdk).get(meetingId),
    );

    // The switch stays while the details are loaded again.
    const [policy, setPolicy] = useState(details?.telephones);
    if (details && details.telephones !== policy) setPolicy(details.telephones);
    if (!allowsTelephones && (!policy || policy === "unavailable")) return null;

    const isForbidden = policy === "forbidden";
    return (
        <>
            <Switch
                label={t("telephones.allow")}
                hint={t(isForbidden ? "telephones.forbidden" : "telephones.allowHint")}
                checked={allowsTelephones}
                disabled={isForbidden && !allowsTelephones}
                onChange={(on) => void order.setTelephones(on).catch(showError)}
            />
            <DialIn of={details?.dial_in} />
            {allowsTelephones && <Attempts list={telephonesOf(sdk, meetingId)} />}
        </>
    );
}

function Attempts({ list }: { list: TelephoneList }) {
    const t = useTranslation();
    const { telephones, failure } = useStore(list);
    const [isDialling, setDialling] = useState(false);

    return (
        <>
            <Button size="small" onClick={() => setDialling(true)}>
                <PhoneOutgoing className="i s" aria-hidden="true" />
                {t("telephones.call")}
            </Button>
            <ErrorLine error={failure && errorMessage(failure)} />
            <ul>
                {telephones
                    .filter(({ state }) => !UNLISTED.includes(state))
                    .map((phone) => (
                        <Attempt key={phone.id} list={list} phone={phone} />
                    ))}
            </ul>
            {isDialling && <DialDialog list={list} onClose={() => setDialling(false)} />}
        </>
    );
}

function Attempt({ list, phone }: { list: TelephoneList; phone: Telephone }) {
    const t = useTranslation();
    const hangUp = (): void => void list.hangUp(phone).catch(showError);

    const callAgain = (): void =>
        void list.dial({ number: phone.number }).then(
            (again) => list.follow(again).then(announceFailure),
            (error) => toasts.show({ title: t(whyNotDialled(error)) }),
        );

    return (
        <li className="row">
            <span className="grow">
                <Name of={phone.name} />
                <span className="sm muted call-note">{t(PHONE_STATES[phone.state])}</span>
            </span>
            {isRunning(phone) && (
                <Button size="small" onClick={hangUp}>
                    {t("telephones.hangUp")}
                </Button>
            )}
            {!isRunning(phone) && phone.number && (
                <Button size="small" onClick={callAgain}>
                    {t("telephones.again")}
                </Button>
            )}
            {phone.state === "lost" && (
                <IconButton label={t("telephones.dismiss")} onClick={hangUp}>
                    <X className="i" aria-hidden="true" />
                </IconButton>
            )}
        </li>
    );
}
