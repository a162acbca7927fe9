/** Says what a person holds, before they are locked or removed without a hand-over. */
import { adminApiOf } from "../../../client/admin/admin.ts";
import { formatCount } from "../../../model/admin/format.ts";
import { useServerData } from "../../data/useServerData.ts";
import { Link } from "../../Link.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { KIND_LABELS } from "./holdingLabels.ts";

export function HoldingsNotice({ userId }: { userId: string }) {
    const t = useTranslation();
    const language = useLanguage();
    const { value } = useServerData(adminApiOf, ["holdings of a person", userId], (admin) =>
        admin.call("get", "/holdings/people/{user_id}", { path: { user_id: userId } }),
    );
    if (!value || value.holdings.length === 0) return null;

    const things = value.holdings.map(({ kind, count }) => `${t(KIND_LABELS[kind])} (${formatCount(count, language)})`);
    return (
        <div className="notice urgent stack">
            <p>{t("adminLeaving.stillHolds", { name: value.person.name, things: things.join(", ") })}</p>
            <div>
                <Link to={{ page: "admin", section: "leaving", item: userId }} className="btn sml">
                    {t("adminLeaving.handOverFirst")}
                </Link>
            </div>
        </div>
    );
}
