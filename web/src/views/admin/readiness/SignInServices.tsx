/** The switch that declares an identity provider or the directory failed or compromised. */
import { useState } from "react";
import { declareService, fetchSignInServices, type SignInService } from "../../../client/session/signInApi.ts";
import { Segmented } from "../../../design/Segmented.tsx";
import { useClient } from "../../ClientContext.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

const STATES = {
    working: ["adminReadiness.working", "adminReadiness.workingEffect"],
    failed: ["adminReadiness.failed", "adminReadiness.failedEffect"],
    compromised: ["adminReadiness.compromised", "adminReadiness.compromisedEffect"],
} as const;
const REFRESH_MS = 30_000;

export function SignInServices({ reload }: { reload: () => void }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const { value, load } = useServerData(adminApiOf, ["sign-in services"], () => fetchSignInServices(sdk), REFRESH_MS);
    const [wanted, setWanted] = useState<SignInService | null>(null);
    if (!value?.services.length) return null;
    const nameOf = ({ id, name }: SignInService): string =>
        id === "directory" ? t("adminReadiness.checkDirectory") : name;
    const options = (["working", "failed", "compromised"] as const).map((state) => ({
        value: state,
        label: t(STATES[state][0]),
    }));
    return (
        <section className="card test-alerts">
            <h2>{t("adminReadiness.signInServices")}</h2>
            <p className="sm muted">{t("adminReadiness.signInServicesText")}</p>
            {value.services.map((service) => (
                <div key={service.id} className="row">
                    <bdi className="grow">{nameOf(service)}</bdi>
                    <Segmented
                        label={nameOf(service)}
                        value={service.state}
                        options={options}
                        onChange={(state) => setWanted({ ...service, state })}
                    />
                </div>
            ))}
            {wanted && (
                <ActionDialog
                    title={`${nameOf(wanted)} · ${t(STATES[wanted.state][0])}`}
                    effect={t(STATES[wanted.state][1])}
                    confirmLabel={t("adminReadiness.declare")}
                    doneMessage={t("adminReadiness.saved")}
                    run={(reason) => declareService(sdk, wanted, reason)}
                    onDone={() => void load().then(reload)}
                    onClose={() => setWanted(null)}
                />
            )}
        </section>
    );
}
