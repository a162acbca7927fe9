/** Ends everything by which a lost phone still gets in or receives something. */
import { useState } from "react";
import { adminApiOf } from "../../../client/admin/admin.ts";
import { useClient } from "../../ClientContext.ts";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { personName, type PersonActionProps } from "./personAction.ts";
import { SignOutEffects } from "./SignOutEffects.tsx";

interface CheckProps {
    label: string;
    hint?: string;
    checked: boolean;
    onChange: (checked: boolean) => void;
}

function Check({ label, hint, checked, onChange }: CheckProps) {
    return (
        <label className="row check">
            <input type="checkbox" checked={checked} onChange={(event) => onChange(event.target.checked)} />
            <span>
                <bdi>{label}</bdi>
                {hint && <span className="hint">{hint}</span>}
            </span>
        </label>
    );
}

export function LostPhoneDialog({ details: { person, devices, history }, onReload, onClose }: PersonActionProps) {
    const t = useTranslation();
    const admin = useAdminApi();
    const path = { user_id: person.user_id };
    const isOwn = person.user_id === useClient().session.userId;
    const { value: phone, error } = useServerData(adminApiOf, ["lost phone", person.user_id], (api) =>
        api.call("get", "/holdings/people/{user_id}/phone", { path }),
    );
    const [spared, setSpared] = useState<readonly string[]>([]);
    const [options, setOptions] = useState({
        keep_mobile: false,
        remove_profile_number: false,
        remove_second_factors: false,
    });
    const [accepted, setAccepted] = useState(false);

    const name = personName(person);
    const isAll = spared.length === 0;
    const lost = devices.map(({ device_id }) => device_id).filter((id) => !spared.includes(id));
    // The password stays the same, and still unlocks.
    const effects = { ...history, lost_by_sign_out: history.lost_by_sign_out && !history.password };
    const run = (reason: string | null): Promise<unknown> =>
        admin.call("post", "/holdings/people/{user_id}/lost_phone", {
            path,
            body: { ...options, devices: isAll ? null : lost, reason },
        });

    return (
        <ActionDialog
            title={t("adminLeaving.lostPhoneTitle", { name })}
            effect={t("adminLeaving.lostPhoneText")}
            confirmLabel={t("adminLeaving.cutOff")}
            irreversible
            doneMessage={t("adminLeaving.lostPhoneDone")}
            disabled={!phone || (isAll && effects.lost_by_sign_out && !accepted)}
            run={run}
            onDone={onReload}
            onClose={onClose}
        >
            <ErrorLine error={error} />
            {devices.map(({ device_id: id, display_name }) => (
                <Check
                    key={id}
                    label={t("adminPeople.logOutDevice", { name: display_name || id })}
                    checked={!spared.includes(id)}
                    onChange={(isLost) => setSpared(isLost ? spared.filter((one) => one !== id) : [...spared, id])}
                />
            ))}
            {phone?.mobile_ends_with && (
                <Check
                    label={t("adminLeaving.removeMobile", { digits: phone.mobile_ends_with })}
                    hint={t("adminLeaving.removeMobileHint")}
                    checked={!options.keep_mobile}
                    onChange={(checked) => setOptions({ ...options, keep_mobile: !checked })}
                />
            )}
            {phone?.profile_number && (
                <Check
                    label={t("adminLeaving.removeProfileNumber", { number: phone.profile_number })}
                    hint={t("adminLeaving.removeProfileNumberHint")}
                    checked={options.remove_profile_number}
                    onChange={(checked) => setOptions({ ...options, remove_profile_number: checked })}
                />
            )}
            {phone && phone.second_factors > 0 && !isOwn && (
                <Check
                    label={t("adminLeaving.removeFactors")}
                    checked={options.remove_second_factors}
                    onChange={(checked) => setOptions({ ...options, remove_second_factors: checked })}
                />
            )}
            {isAll && <SignOutEffects history={effects} name={name} accepted={accepted} onAccept={setAccepted} />}
        </ActionDialog>
    );
}
