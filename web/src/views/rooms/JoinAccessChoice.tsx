/** Who can join the new room. */
import { useId } from "react";
import type { JoinAccess } from "../../client/rooms/createRoom.ts";
import { useTranslation } from "../useTranslation.ts";
import { useAllowsExternals } from "../sites/useAllowsExternals.ts";

export function JoinAccessChoice({
    value,
    onChange,
    space,
}: {
    value: JoinAccess;
    onChange: (value: JoinAccess) => void;
    space: string | null;
}) {
    const t = useTranslation();
    const id = useId();
    const allowsExternals = useAllowsExternals();
    return (
        <div className="field">
            <label htmlFor={id}>{t("spaces.who")}</label>
            <select
                id={id}
                className="in"
                name="who-joins"
                value={value}
                onChange={(event) => onChange(event.target.value as JoinAccess)}
            >
                <option value="invited">{t("spaces.whoInvited")}</option>
                {space && <option value="space">{t("spaces.whoSpace", { name: `\u2068${space}\u2069` })}</option>}
                <option value="anybody">{t(allowsExternals ? "sites.anybody" : "spaces.whoAnybody")}</option>
            </select>
        </div>
    );
}
