/** How far an upgrade is, and whether the way back is open. Nothing is shown while there is no upgrade. */
import { useTranslation } from "../../useTranslation.ts";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import { DAY_MS } from "../../../model/time.ts";

const EVERY_MS = 5000;

export function UpgradeSummary() {
    const t = useTranslation();
    const { value: upgrade } = useServerData(
        adminApiOf,
        ["upgrade"],
        (admin) => admin.call("get", "/upgrade"),
        EVERY_MS,
    );
    if (!upgrade || upgrade.stage === "settled") return null;
    if (upgrade.stage === "overdue") {
        const late = upgrade.nodes.filter((node) => node.restart?.is_overdue).map((node) => node.node);
        return (
            <StatusSummary
                tone="urgent"
                title={t("adminUpgrade.overdue", { count: late.length, nodes: late.join(", ") })}
                text={t("adminUpgrade.overdueText")}
                step={<code className="mono sm">alphorn upgrade status</code>}
            />
        );
    }
    if (upgrade.stage === "rolling") {
        const text = upgrade.turn ? t("adminUpgrade.turn", { node: upgrade.turn }) : t("adminUpgrade.rollingText");
        return <StatusSummary tone="calm" title={t("adminUpgrade.rolling")} text={text} />;
    }
    const left = upgrade.obstacles.length === 0 ? upgrade.finalises_in_ms : null;
    const end =
        typeof left === "number"
            ? t("adminUpgrade.automatic", { count: Math.max(1, Math.ceil(left / DAY_MS)) })
            : t("adminUpgrade.manual");
    return (
        <StatusSummary
            tone="calm"
            title={t("adminUpgrade.reversible", { version: upgrade.version })}
            text={`${t("adminUpgrade.reversibleText")} ${end}`}
            step={<code className="mono sm">alphorn upgrade finalise</code>}
        />
    );
}
