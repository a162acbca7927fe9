/** Starts the rehearsal of an outage, and names those who would be missed without the Internet. */
import { useId, useState } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { language } from "../../../i18n/i18n.ts";
import { obstacleText } from "../../parts/alertLabels.ts";
import { alertsApiOf, useInboxStore } from "../../data/useAlerts.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { errorMessage } from "../../errorMessage.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Skeleton } from "../parts/List.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import type { LineProps } from "./Line.tsx";

export const REHEARSAL = "rehearsal/offline";

/** Adds the people who would be missed to the lines that count them, and its button to that of the rehearsal. */
export function withMissedPeople(line: LineProps, api: AlertsApi, reload: () => void): LineProps {
    const load = { "phones/offline": api.reachWithoutInternet, [REHEARSAL]: api.lastRehearsal }[line.id];
    if (!load) return line;

    const { people = 0, count = 0 } = line.findings?.[0]?.values ?? {};
    const missed = people > count && <MissedPeople count={people - count} load={load} />;
    if (line.id !== REHEARSAL)
        return {
            ...line,
            text: (
                <>
                    {line.text}
                    {missed}
                </>
            ),
        };

    return {
        ...line,
        step: (isPrimary) => <Rehearse isPrimary={isPrimary} onDone={reload} />,
        children: (
            <>
                {people > 0 && <RehearsalDetails reached={count} />}
                {missed}
            </>
        ),
    };
}

interface RehearseProps {
    isPrimary?: boolean;
    /** Another site, whose link counts as cut. */
    cutOff?: { server: string; name: string };
    onDone: () => void;
}

export function Rehearse({ isPrimary, cutOff, onDone }: RehearseProps) {
    const t = useTranslation();
    const { api } = useInboxStore();
    const [isOpen, setOpen] = useState(false);
    return (
        <>
            <Button variant={isPrimary ? "primary" : "default"} size="small" onClick={() => setOpen(true)}>
                {t(cutOff ? "adminReadiness.rehearseCut" : "adminReadiness.rehearse")}
            </Button>
            {isOpen && (
                <ActionDialog
                    title={t(cutOff ? "adminReadiness.rehearseCut" : "adminReadiness.rehearse")}
                    effect={[
                        t("adminReadiness.rehearseEffect"),
                        cutOff ? t("adminReadiness.rehearseCutEffect", { site: cutOff.name }) : "",
                    ]
                        .join(" ")
                        .trim()}
                    confirmLabel={t("adminReadiness.send")}
                    doneMessage={t("adminReadiness.testSent")}
                    asksReason={false}
                    run={() => api.rehearseOutage(cutOff?.server)}
                    onDone={onDone}
                    onClose={() => setOpen(false)}
                />
            )}
        </>
    );
}

const DETAILS_REFRESH_MS = 60_000;

/** How many count as reached although nothing shows that it got to them in person, and how many could be let in. */
function RehearsalDetails({ reached }: { reached: number }) {
    const t = useTranslation();
    const { value } = useServerData(
        alertsApiOf,
        ["last rehearsal", reached],
        (api) => api.lastRehearsal(),
        DETAILS_REFRESH_MS,
    );
    const { unconfirmed = 0, outside = 0, could_be_let_in: count = 0 } = value ?? {};

    return (
        <>
            {unconfirmed > 0 && <p className="sm">{t("adminReadiness.unconfirmed", { count: unconfirmed })}</p>}
            {outside > 0 && <p className="sm">{t("adminReadiness.rehearsedEntry", { count, outside })}</p>}
        </>
    );
}

interface MissedProps {
    count: number;
    load: () => Promise<{ missed: Schemas["MissedPerson"][] }>;
}

/** The list can have thousands of names, so it is loaded when it is opened. */
function MissedPeople(props: MissedProps) {
    const t = useTranslation();
    const [isOpen, setOpen] = useState(false);
    return (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
            <summary>{t("adminReadiness.missed", { count: props.count })}</summary>
            {isOpen && <MissedList {...props} />}
        </details>
    );
}

function MissedList({ count, load }: MissedProps) {
    const t = useTranslation();
    const { value, failure } = useServerData(adminApiOf, ["missed people", useId(), count], () =>
        language.loadNamespace("alerts").then(load),
    );
    if (!value) return failure ? <ErrorLine error={errorMessage(failure)} /> : <Skeleton />;
    return (
        <ul className="missed sm">
            {value.missed.map(({ user_id, name, obstacles }) => (
                <li key={user_id}>
                    <bdi title={user_id}>{name}</bdi>
                    {obstacles.map((obstacle) => (
                        <div key={obstacle.channel} className="muted">
                            {obstacleText(t, obstacle)}
                        </div>
                    ))}
                </li>
            ))}
        </ul>
    );
}
