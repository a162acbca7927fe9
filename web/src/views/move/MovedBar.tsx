/** Tells all devices of an account that it moves, or has moved. */
import { Truck } from "lucide-react";
import { serverNow } from "../../client/serverTime.ts";
import { useStore } from "../../design/useStore.ts";
import { longDate } from "../../model/time.ts";
import { Link } from "../Link.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { useMoves } from "./useMoves.ts";

export default function MovedBar() {
    const t = useTranslation();
    const language = useLanguage();
    const departure = useStore(useMoves())?.departure;
    if (!departure) return null;
    const { to, stage, until } = departure;
    const date = longDate(until, serverNow(), language);
    return (
        <div className="bar calm">
            <Truck className="i" aria-hidden="true" />
            <span className="grow">
                {t(stage === "offered" || stage === "copying" ? "move.barMoving" : "move.barMoved", { to, date })}
            </span>
            <Link to={{ page: "settings", section: "account" }} className="btn">
                {t("move.details")}
            </Link>
        </div>
    );
}
