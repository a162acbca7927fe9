/** Settings: who can restore one's messages, and what one can do as a recovery officer. */
import type { SealingState } from "../../client/encryption/recovery/keySealing.ts";
import type { OfficerRequest } from "../../client/encryption/recovery/officerRequests.ts";
import { recoveryOf } from "../../client/encryption/recovery/recovery.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { OfficerList } from "./OfficerList.tsx";
import { recoveryDialog } from "../state/recoveryStore.ts";
import "./recovery.css";

const STATES: Record<Exclude<SealingState, "off">, TranslationKey> = {
    incomplete: "recovery.stateIncomplete",
    waiting: "recovery.stateWaiting",
    undecided: "recovery.stateUndecided",
    declined: "recovery.stateDeclined",
    sealed: "recovery.stateSealed",
};

export function RecoverySection() {
    const t = useTranslation();
    const { sealing, officerRequests } = recoveryOf(useClient());
    const { state, officers, required } = useStore(sealing);
    const requests = useStore(officerRequests);
    const action = useAsyncAction();
    if (state === "off" && !requests) return null;
    return (
        <section className="stack recovery-section">
            <h3>{t("recovery.title")}</h3>
            {state !== "off" && (
                <>
                    <p>
                        {t(STATES[state])} {required && t("recovery.required")}
                    </p>
                    <OfficerList officers={officers} />
                    <div className="row wrap">
                        {(state === "undecided" || state === "declined") && (
                            <Button
                                variant={state === "undecided" ? "primary" : "default"}
                                onClick={() => recoveryDialog.set({ kind: "agreement" })}
                            >
                                {t("recovery.decide")}
                            </Button>
                        )}
                        {state === "sealed" && !required && (
                            <Button
                                busy={action.busy}
                                disabled={action.busy}
                                onClick={() => void action.run(() => sealing.decline())}
                            >
                                {t("recovery.stop")}
                            </Button>
                        )}
                    </div>
                    <ErrorLine error={action.error} />
                </>
            )}
            {requests && <OwnOffice requests={requests} />}
        </section>
    );
}

function OwnOffice({ requests }: { requests: readonly OfficerRequest[] }) {
    const t = useTranslation();
    return (
        <>
            <p>
                {t("recovery.youAreOfficer")} {requests.length === 0 && t("recovery.noRequests")}
            </p>
            {requests.length > 0 && (
                <OfficerList officers={requests.map(({ id, person }) => ({ ...person, requestId: id }))}>
                    {({ requestId }) => (
                        <div>
                            <Button size="small" onClick={() => recoveryDialog.set({ kind: "officer", requestId })}>
                                {t("recovery.review")}
                            </Button>
                        </div>
                    )}
                </OfficerList>
            )}
        </>
    );
}
