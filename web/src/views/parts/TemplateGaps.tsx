/** The templates that leave people out whose phone could ring, and the channels that they lack. */
import type { Schemas } from "../../client/alerts/api.ts";
import { Name } from "../../design/Name.tsx";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { CHANNEL_LABELS } from "./alertLabels.ts";

/** Needs the texts `alerts`. */
export function TemplateGaps({ runs }: { runs?: Schemas["TemplateRun"][] }) {
    const t = useTranslation();

    return runs
        ?.filter((run) => run.left_out > 0)
        .map(({ id, title, people, left_out: count, unused_channels: unused }) => (
            <p key={id} className="sm" data-template-gap={id}>
                <Link to={{ page: "alerts", section: "templates", item: id }}>
                    <Name of={title} className="b" />
                </Link>
                <br />
                {t("alerts.templateGap", {
                    count,
                    people,
                    channels: unused.map((channel) => t(CHANNEL_LABELS[channel])).join(", "),
                })}
            </p>
        ));
}
