/** The people of whom no device is connected to this server while their apps are closed. */
import { pushApi, type UnreachablePerson } from "../../../client/notifications/pushDevices.ts";
import { Button } from "../../../design/Button.tsx";
import { EmptyState } from "../../../design/Empty.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { cleanName, localpart } from "../../../model/names.ts";
import { dateAndTime } from "../../../model/time.ts";
import { useClient } from "../../ClientContext.ts";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { List } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { type Column, Table } from "../parts/Table.tsx";
import { usePagedList } from "../parts/useAdminApi.ts";

const REASONS: Record<UnreachablePerson["reason"], readonly [tone: string, text: TranslationKey]> = {
    no_device: ["critical", "adminPush.noDevice"],
    disconnected: ["urgent", "adminPush.disconnected"],
    needs_internet: ["info", "adminPush.needsInternet"],
    session_ended: ["critical", "adminPush.sessionEnded"],
    gateway_failing: ["critical", "adminPush.gatewayFailing"],
};

const CHANNELS: Record<UnreachablePerson["channels"][number], TranslationKey> = {
    email: "adminPush.email",
    sms: "adminPush.sms",
    voice: "adminPush.voice",
};

const CAUSES: Record<UnreachablePerson["obstacles"][number]["cause"], TranslationKey> = {
    no_address: "adminPush.noAddress",
    unusable_address: "adminPush.unusableAddress",
    number_not_allowed: "adminPush.numberNotAllowed",
    provider_failing: "adminPush.providerFailing",
};

function OtherChannels({ person: { channels, obstacles } }: { person: UnreachablePerson }) {
    const t = useTranslation();
    return (
        <div>
            {channels.length === 0 ? t("adminPush.noChannel") : channels.map((one) => t(CHANNELS[one])).join(", ")}
            {obstacles.map(({ channel, cause }) => (
                <p key={channel} className="sm muted">
                    {t(CHANNELS[channel])} · {t(CAUSES[cause])}
                </p>
            ))}
        </div>
    );
}

/** E-mail wakes nobody. */
const isMissed = ({ rings, channels }: UnreachablePerson): boolean =>
    !rings && channels.every((channel) => channel === "email");

/** `onlyMissed` leaves out those whom a notification, a text message or a call reaches today. */
export function UnreachablePage({ onlyMissed }: { onlyMissed: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const { sdk } = useClient();
    const { of, list } = usePagedList(String(onlyMissed), async (_admin, from) => {
        const { entries, next } = await pushApi(sdk).unreachable(from);
        return { entries: onlyMissed ? entries.filter(isMissed) : entries, next };
    });
    const columns: Column<UnreachablePerson>[] = [
        {
            head: t("adminPush.person"),
            cell: (one) => <b>{cleanName(one.display_name ?? "", localpart(one.user_id))}</b>,
        },
        {
            head: t("adminPush.reason"),
            cell: ({ reason }) => <span className={`tag ${REASONS[reason][0]}`}>{t(REASONS[reason][1])}</span>,
        },
        { head: t("adminPush.otherChannels"), cell: (one) => <OtherChannels person={one} />, named: true },
        {
            head: t("adminPush.connectedAt"),
            cell: (one) => (one.connected_at ? dateAndTime(one.connected_at, language) : null),
            named: true,
        },
    ];
    const refresh = <Button onClick={() => void of.load()}>{t("adminPush.refresh")}</Button>;
    return (
        <Page
            title={t("adminPush.title")}
            state={t(onlyMissed ? "adminPush.aboutMissed" : "adminPush.about")}
            step={refresh}
        >
            <List
                list={list}
                of={of}
                empty={<EmptyState title={t(onlyMissed ? "adminPush.noneMissed" : "adminPush.none")} />}
            >
                <Table
                    label={t("adminPush.title")}
                    rows={list.rows}
                    columns={columns}
                    keyOf={(one) => one.user_id}
                    onOpen={(one) => router.go({ page: "admin", section: "people", item: one.user_id })}
                />
            </List>
        </Page>
    );
}
