/** How many messages people cannot decrypt, without any content. */
import { Link } from "../../Link.tsx";
import { PersonName } from "../../parts/controls.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

const REFRESH_MS = 60_000;
const PEOPLE_SHOWN = 10;

export function UnreadableMessages() {
    const t = useTranslation();
    const { value } = useServerData(
        adminApiOf,
        ["unreadable messages"],
        (admin) => admin.call("get", "/unreadable_messages"),
        REFRESH_MS,
    );
    if (!value) return null;
    return (
        <details className="fold" open={value.people > 0}>
            <summary>{t("adminNodes.unreadable")}</summary>
            <div className="card recent unreadable">
                <p>
                    {value.people === 0
                        ? t("adminNodes.unreadableNone")
                        : t("adminNodes.unreadableCounts", { waiting: value.waiting, lost: value.lost })}
                </p>
                {value.people > 0 && (
                    <>
                        <ul>
                            {value.entries.slice(0, PEOPLE_SHOWN).map(({ user_id: id, waiting, lost }) => (
                                <li key={id} className="row wrap">
                                    <Link to={{ page: "admin", section: "people", item: id }} className="grow">
                                        <PersonName id={id} />
                                    </Link>
                                    <span className="sm dim">
                                        {t("adminNodes.unreadableCounts", { waiting, lost })}
                                    </span>
                                </li>
                            ))}
                        </ul>
                        <p className="sm muted">{t("adminNodes.unreadableAdvice")}</p>
                    </>
                )}
            </div>
        </details>
    );
}
