/** A person in a list: avatar with presence, name, department and role, and status. */
import { serverNow } from "../../client/serverTime.ts";
import { colleaguesOf } from "../../client/people/colleagues.ts";
import { personLine, type Colleague } from "../../model/colleagues.ts";
import { listTime, sameDay } from "../../model/time.ts";
import type { UserStatus } from "../../model/userStatus.ts";
import { Name } from "../../design/Name.tsx";
import { useClient } from "../ClientContext.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useConnectionStatus } from "../state/connection.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { SiteTag } from "../sites/SiteTag.tsx";
import { siteOf } from "../../model/sites.ts";
import { useStore } from "../../design/useStore.ts";

export function PersonSummary({ person }: { person: Colleague }) {
    const t = useTranslation();
    const client = useClient();
    // While offline, presence is unknown.
    const offline = useConnectionStatus().state === "offline";
    const presence = offline ? null : person.presence;
    const sites = useStore(client.sites);
    const site = sites && siteOf(sites, person.id);
    const isRemote = sites !== null && site !== sites.own;
    // The name of a site replaces the user id.
    const server = site?.server ?? client.sdk.getDomain() ?? "";
    const line = personLine(person, colleaguesOf(client).getSnapshot().people, server);
    return (
        <>
            <MxcAvatar
                id={person.id}
                name={person.name}
                mxc={person.avatar}
                presence={presence && person.status?.busy ? "dnd" : presence}
            />
            <span className="grow">
                <Name of={person.name} className="nm ell" />
                {(line || person.status || isRemote) && (
                    <span className="ln ell">
                        <SiteTag userId={person.id} />
                        {person.status && <StatusText status={person.status} />}
                        {person.status && line && " · "}
                        {line && <bdi>{line}</bdi>}
                    </span>
                )}
                {presence && (
                    <span className="sr">, {t(presence === "here" ? "people.present" : "people.absent")}</span>
                )}
            </span>
        </>
    );
}

/** For example "In surgery until 14:00". */
export function StatusText({ status }: { status: UserStatus }) {
    const t = useTranslation();
    const language = useLanguage();
    const text = status.text || (status.busy ? t("people.busy") : "");
    const now = serverNow();
    const time = listTime(status.until, now, language);
    const today = sameDay(status.until, now);
    const end = today ? t("people.statusUntil", { text, time }) : t("people.statusUntilDate", { text, time });
    return (
        <bdi className="status-text">
            {status.emoji} {status.until > 0 ? end : text}
        </bdi>
    );
}
