/** How long an invitation is valid. */
import { Segmented } from "../../../design/Segmented.tsx";
import { DAY_MS } from "../../../model/time.ts";
import { useTranslation } from "../../useTranslation.ts";

export type Expiry = "day" | "week" | "month";

export const EXPIRY_MS: Record<Expiry, number> = { day: DAY_MS, week: 7 * DAY_MS, month: 30 * DAY_MS };

export function ExpiryChoice({ value, onChange }: { value: Expiry; onChange: (life: Expiry) => void }) {
    const t = useTranslation();
    return (
        <div className="field">
            <span className="lab">{t("adminPeople.life")}</span>
            <Segmented
                label={t("adminPeople.life")}
                value={value}
                onChange={onChange}
                options={[
                    { value: "day", label: t("admin.days", { count: 1 }) },
                    { value: "week", label: t("admin.days", { count: 7 }) },
                    { value: "month", label: t("admin.days", { count: 30 }) },
                ]}
            />
        </div>
    );
}
