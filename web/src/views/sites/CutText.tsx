/** Which site is cut off since when, and how many members of the room are there. */
import { Unplug } from "lucide-react";
import { serverNow } from "../../client/serverTime.ts";
import { cutOf, type SiteList } from "../../model/sites.ts";
import { clockTime, sameDay, shortDate } from "../../model/time.ts";
import { useAllMembers } from "../data/useAllMembers.ts";
import { useClient } from "../ClientContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import "./sites.css";

const TEXTS = { there: "sites.cutThere", here: "sites.cutHere", between: "sites.cutBetween" } as const;

export default function CutText({ list, roomId }: { list: SiteList; roomId: string }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    useAllMembers(roomId);
    const members = client.sdk.getRoom(roomId)?.getJoinedMembers() ?? [];
    const cut = cutOf(
        list,
        members.map((member) => member.userId),
    );
    if (!cut) return null;
    const [now, time] = [serverNow(), clockTime(cut.since, language)];
    const since = sameDay(cut.since, now)
        ? t("sites.sinceTime", { time })
        : t("sites.sinceDate", { time, date: shortDate(cut.since, language) });
    const names = new Intl.ListFormat(language).format(cut.names);
    return (
        <p className="row sm cut-notice">
            <Unplug className="i s" aria-hidden="true" />
            <span className="grow">
                <b>{t(TEXTS[cut.side], { names, own: list.own.name, since, count: cut.names.length })}</b>{" "}
                {t("sites.cutMembers", { count: cut.members })}
            </span>
        </p>
    );
}
