/** The user's own key, and the keys that officers have confirmed. */
import { useState } from "react";
import { signersOf, type Schemas } from "../../client/approvals/statements.ts";
import { Checkbox, PersonButton, PersonName } from "../parts/controls.tsx";
import { useAlertAction, alertsApiOf } from "../data/useAlerts.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine, ErrorText } from "../ErrorLine.tsx";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import { Page, SignDialog } from "./forms.tsx";
import { Fingerprint, Signer, SigningObstacle } from "./parts.tsx";
import { SetupSteps } from "./SetupSteps.tsx";
import { REFRESH_MS, useApprovals, useOwnKey } from "./useApprovals.ts";
import { useServerData } from "../data/useServerData.ts";

type KeyStatus = Schemas["KeyStatus"];

export function KeysPage({ setup }: { setup: Schemas["Setup"] }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const me = useClient().session.userId;
    const action = useAlertAction();
    const ownKey = useOwnKey();
    const own = useServerData(alertsApiOf, ["approval key", me], () => approvals.key(me), REFRESH_MS).value;
    const { value: keys, error } = useServerData(alertsApiOf, ["approval keys", setup.can_see_keys], async () =>
        setup.can_see_keys ? approvals.keys() : [],
    );
    const [chosen, setChosen] = useState<KeyStatus | null>(null);
    const choose = (user: string): void => action.run(() => approvals.key(user).then(setChosen));
    return (
        <Page
            title={t("approvals.keys")}
            actions={
                setup.is_officer && (
                    <PersonButton label={t("approvals.confirmKey")} onChoose={({ user_id }) => choose(user_id)} />
                )
            }
        >
            <ErrorLine error={error} />
            {action.error && <ErrorText text={action.error} />}
            <section className="card al-box al-narrow">
                <h2>{t("approvals.ownKey")}</h2>
                <p className="muted">{t("approvals.ownKeyHint")}</p>
                <Signer id={me} />
                {ownKey && <Fingerprint of={ownKey} />}
                <SigningObstacle ownKey={ownKey} />
                {own && ownKey && <Confirmation of={own.key === ownKey ? own.confirmation : null} />}
            </section>
            {keys
                ?.filter(({ user_id }) => user_id !== me)
                .map(({ user_id, key, confirmation }) => (
                    <div key={user_id} className="card al-box al-narrow">
                        <Signer id={user_id} />
                        {key && <Fingerprint of={key} />}
                        <Confirmation of={confirmation} />
                    </div>
                ))}
            {chosen && <ConfirmDialog status={chosen} onClose={() => setChosen(null)} />}
            <SetupSteps setup={setup} />
        </Page>
    );
}

export function Confirmation({ of }: { of: KeyStatus["confirmation"] }) {
    const t = useTranslation();
    return (
        <p className="sm muted">
            {of ? (
                <Trans of="approvals.confirmedBy" name={<PersonName id={signersOf(of)[0]!} />} />
            ) : (
                <span className="tag urgent">{t("approvals.notConfirmed")}</span>
            )}
        </p>
    );
}

function ConfirmDialog({ status: { user_id, key }, onClose }: { status: KeyStatus; onClose: () => void }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const [compared, setCompared] = useState(false);
    return (
        <SignDialog
            title={t("approvals.confirmKey")}
            label={t("approvals.sign")}
            disabled={!compared}
            submit={() => approvals.confirmKey({ user_id, key: key! })}
            onClose={onClose}
        >
            <Signer id={user_id} />
            {key ? (
                <>
                    <p>{t("approvals.confirmHint")}</p>
                    <Fingerprint of={key} />
                    <Checkbox label={t("approvals.compared")} checked={compared} onChange={setCompared} />
                </>
            ) : (
                <ErrorText text={t("approvals.noKey", { people: user_id })} />
            )}
        </SignDialog>
    );
}
