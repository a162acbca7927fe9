/** What a host's call shows and plays about its telephones, also while the list of people is closed. */
import { useEffect, type ReactNode } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import type { OrderState } from "../../client/calls/callOrder.ts";
import {
    isBeingCalled,
    telephonesOf,
    type TelephoneList,
    type TelephoneListState,
} from "../../client/calls/telephoneList.ts";
import { useStore } from "../../design/useStore.ts";
import { Store } from "../../model/store.ts";
import { playCallTone } from "../calls/callTones.ts";
import { Keypad } from "../calls/Keypad.tsx";
import { describePhone, PHONE_STATES } from "../calls/telephoneTexts.ts";
import { useClient } from "../ClientContext.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";

const NO_CALL = new Store<OrderState | null>(null);
const NO_TELEPHONES = new Store<TelephoneListState>({ telephones: [], failure: null });

/** Further ones are in the list of people. */
const MENTIONED_MAX = 2;

export function usePhoneCall(call: ActiveCall | null): { status?: string; extra?: ReactNode } {
    const t = useTranslation();
    const { sdk } = useClient();
    const order = useStore<OrderState | null>(call?.order ?? NO_CALL);
    const isPhoneCall = call?.order.isPhoneCall ?? false;
    const hasTelephones = isPhoneCall || (order?.isHost && order.allowsTelephones);
    const list = hasTelephones && order?.meetingId ? telephonesOf(sdk, order.meetingId) : null;
    const { telephones, failure } = useStore(list ?? NO_TELEPHONES);

    const rings = !failure && telephones.some((phone) => list?.ringsHere(phone));
    useEffect(() => (rings ? playCallTone("ringback") : undefined), [rings]);

    useEffect(() => {
        if (call && list && isPhoneCall) hangUpWith(call, list);
    }, [call, list, isPhoneCall]);

    const [phone] = telephones;
    if (!list || !phone) return {};

    if (isPhoneCall) {
        if (phone.state !== "connected") return { status: t(PHONE_STATES[phone.state]) };

        const keypad = <Keypad send={(keys) => list.sendKeys(phone, keys)} />;
        return { extra: <div className="row telephone-bar">{keypad}</div> };
    }

    const absent = telephones.filter((one) => isBeingCalled(one) || ["calling_back", "lost"].includes(one.state));
    const lines = absent.slice(0, MENTIONED_MAX).map(describePhone);
    if (absent.length > MENTIONED_MAX) lines.push(`+${absent.length - MENTIONED_MAX}`);
    return {
        extra: (
            <p className="call-status" role="status">
                {lines.join(" · ")}
            </p>
        ),
    };
}

const watched = new WeakSet<ActiveCall>();

/** This outlasts the view, because a call can also end on hold or behind a locked screen. */
function hangUpWith(call: ActiveCall, list: TelephoneList): void {
    if (watched.has(call)) return;
    watched.add(call);

    const check = (): void => {
        const { status, ended } = call.getSnapshot();
        if (status !== "ended") return;

        stop();
        if (ended !== "elsewhere") list.hangUpAll().catch(showError);
    };
    const stop = call.subscribe(check);
    check();
}
