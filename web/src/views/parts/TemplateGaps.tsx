/** The templates that leave people out, and what to do about it. */
import type { Schemas } from "../../client/alerts/api.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { CHANNEL_LABELS } from "./alertLabels.ts";
import { Blanks } from "./Blanks.tsx";

type Run = Schemas["TemplateRun"];

export const hasGap = (run: Run): boolean => run.left_out > 0 || run.reaches_few;

/** Needs the texts `alerts`. */
export function TemplateGaps({ runs }: { runs?: Run[] }) {
    const t = useTranslation();

    const advice = ({ people, ringing, left_out: count, unused_channels: unused }: Run): string => {
        if (people === 0) return t("alerts.templateHasNobody");
        if (count === 0) return t("alerts.templateRingsFew", { count: ringing, people });
        return t("alerts.templateGap", {
            count,
            people,
            channels: unused.map((channel) => t(CHANNEL_LABELS[channel])).join(", "),
        });
    };

    return runs?.filter(hasGap).map((run) => (
        <p key={run.id} className="sm">
            <Link to={{ page: "alerts", section: "templates", item: run.id }}>
                <bdi className="b">
                    <Blanks of={run.title} />
                </bdi>
            </Link>
            <br />
            {advice(run)}
        </p>
    ));
}
