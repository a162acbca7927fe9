/** The steps of an alert, with the times of those that were taken. */
import { Fragment, type ReactNode } from "react";
import type { Board, Step } from "../../client/alerts/api.ts";
import { Name } from "../../design/Name.tsx";
import { clockTime } from "../../model/time.ts";
import { useInbox } from "../data/useAlerts.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation, useLanguage } from "../useTranslation.ts";
import { durationText } from "../parts/alertLabels.ts";

export function StepList({
    steps,
    officer,
    takenAt = [],
    isOver = false,
}: {
    steps: Step[];
    officer: ReactNode;
    takenAt?: (number | null)[];
    /** Leaves out the steps that will not be taken any more. */
    isOver?: boolean;
}) {
    const t = useTranslation();
    const language = useLanguage();
    // Standard templates name every channel, even those that the server lacks.
    const channels = useInbox()?.channels ?? [];
    const when = (at: number): string => {
        const [taken, previous] = [takenAt[at], steps[at - 1]];
        if (taken) return `✓ ${clockTime(taken, language)}`;
        return previous ? `+ ${durationText(previous.wait_seconds, language)}` : t("alerts.atOnce");
    };
    const what = ({ email, sms, voice, deputies, audience }: Step, at: number): string =>
        [
            t("alerts.chat"),
            email && channels.includes("email") && t("alerts.email"),
            sms && channels.includes("sms") && t("alerts.sms"),
            voice && channels.includes("voice") && t("alerts.voice"),
            deputies && t("alerts.deputies"),
            at > 0 && audience.length > 0 && t("alerts.furtherRecipients"),
        ]
            .filter(Boolean)
            .join(" · ");
    const isShown = (at: number): boolean => !isOver || !!takenAt[at];
    return (
        <dl className="kv">
            {[...steps.entries()]
                .filter(([at]) => isShown(at))
                .map(([at, step]) => (
                    <Fragment key={at}>
                        <dt>{when(at)}</dt>
                        <dd>{what(step, at)}</dd>
                    </Fragment>
                ))}
            {isShown(steps.length) && (
                <>
                    <dt>{when(steps.length)}</dt>
                    <dd>
                        <Trans of="alerts.notifyOfficer" name={officer} />
                    </dd>
                </>
            )}
        </dl>
    );
}

export function TakenSteps({ board }: { board: Board }) {
    const takenAt = [...board.steps.map((_, at) => board.steps_at[at] ?? null), board.reported_at];
    return (
        <StepList
            steps={board.steps}
            officer={<Name of={board.duty_officer.name} />}
            takenAt={takenAt}
            isOver={!!board.alert.closure}
        />
    );
}
