/** Says who can hear a call with telephones. Every view of a running call needs it: they get no key before it is shown. */
import { PhoneCall } from "lucide-react";
import { useEffect } from "react";
import type { CallTrust } from "../../client/calls/callTrust.ts";
import { useStore } from "../../design/useStore.ts";
import { isShown, TelephoneWarning, type WarningState } from "../../model/telephones.ts";
import { useTranslation } from "../useTranslation.ts";
import { playCallTone } from "./callTones.ts";
import "./telephones.css";

const UNENCRYPTED = new TelephoneWarning();

export const useTelephoneWarning = (trust: CallTrust | undefined): WarningState =>
    useStore(trust?.telephoneWarning ?? UNENCRYPTED);

export function TelephoneNotice({ trust }: { trust: CallTrust | undefined }) {
    const state = useTelephoneWarning(trust);

    useEffect(() => {
        // Another view of the same call may have been first.
        if (state !== "due" || trust?.telephoneWarning.getSnapshot() !== "due") return;

        playCallTone("telephone");
        trust.telephoneWarning.confirmGiven();
    }, [state, trust]);

    return isShown(state) && <WhoCanHear isConnected />;
}

export function WhoCanHear({ isConnected = false }: { isConnected?: boolean }) {
    const t = useTranslation();

    return (
        <p className="telephone-notice urgent sm" role={isConnected ? "alert" : undefined}>
            <PhoneCall className="i s" aria-hidden="true" />
            {t(isConnected ? "telephones.canHear" : "telephones.mayJoin")}
        </p>
    );
}
