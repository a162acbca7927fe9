/** The button that calls a person. */
import { Phone } from "lucide-react";
import { callsAvailable } from "../../client/calls/availability.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { callPerson, useCalls } from "./callsOf.ts";

export default function CallPerson({ userId, onCall }: { userId: string; onCall: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const calls = useCalls();
    if (!useStore(callsAvailable)) return null;
    return (
        <Button
            onClick={() => {
                onCall();
                callPerson(client, calls, userId).catch(showError);
            }}
        >
            <Phone className="i" aria-hidden="true" />
            {t("calls.call")}
        </Button>
    );
}
