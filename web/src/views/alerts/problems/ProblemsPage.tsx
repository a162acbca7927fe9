/** What is open: the user's handovers and questions, and the problems of sources, with who has each. */
import { useState } from "react";
import { NOTE_CHARS_MAX, type Schemas } from "../../../client/alerts/api.ts";
import { shiftFormat } from "../../../client/alerts/rotas.ts";
import { Button } from "../../../design/Button.tsx";
import { EmptyState } from "../../../design/Empty.tsx";
import { Field } from "../../../design/Field.tsx";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { alertsApiOf, useAlertAction, useInbox } from "../../data/useAlerts.ts";
import { useDuties } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";
import { Page } from "../../parts/Page.tsx";
import { FormDialog } from "../../parts/controls.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { DutyCard, hasOpenMatters } from "./DutyCard.tsx";

type Problem = Schemas["OpenProblem"];

const REFRESH_MS = 5_000;

const STATUSES = {
    unanswered: ["problems.unanswered", "critical"],
    escalating: ["problems.escalating", "urgent"],
    waiting: ["problems.waiting", "urgent"],
    taken: ["problems.taken", "ok"],
    paused: ["problems.paused", "info"],
} as const;

export default function ProblemsPage() {
    const t = useTranslation();
    const list = useServerData(alertsApiOf, ["problems"], (api) => api.problems(), REFRESH_MS);
    const own = useDuties(REFRESH_MS);
    const duties = own.value?.duties.filter(hasOpenMatters);
    const omitted = list.value?.omitted ?? 0;

    return (
        <Page title={t("alerts.problems")}>
            <ErrorLine error={list.error ?? own.error} />
            {duties?.map((duty) => (
                <DutyCard key={duty.id} duty={duty} />
            ))}
            {list.value?.problems.map((problem) => (
                <ProblemCard key={problem.alert ?? problem.source} problem={problem} />
            ))}
            {omitted > 0 && <p className="al-note urgent al-narrow">{t("problems.more", { number: omitted })}</p>}
            {list.value?.problems.length === 0 && duties?.length === 0 && !list.error && (
                <EmptyState title={t("problems.none")}>{t("problems.noneText")}</EmptyState>
            )}
        </Page>
    );
}

function ProblemCard({ problem }: { problem: Problem }) {
    const t = useTranslation();
    const format = shiftFormat(useLanguage());
    const { titles, count, status, returns_at: returnsAt } = problem;
    const [label, tone] = STATUSES[status];
    const names = problem.taken_by.map((person) => person.name).join(", ");

    return (
        <article className="card al-box al-narrow al-problem">
            <h2>
                <bdi>{titles[0]}</bdi>
            </h2>
            {count > 1 && (
                <p className="al-lines sm">
                    <span className="lines">
                        {titles.slice(1).join("\n")}
                        {count > titles.length && `\n${t("problems.more", { number: count - titles.length })}`}
                    </span>
                </p>
            )}
            <p className={`al-note ${tone}`}>{names ? t("problems.takenBy", { names }) : t(label)}</p>
            <p className="sm muted">
                <bdi>{problem.source}</bdi> · {t("problems.since", { time: format.format(problem.since) })}
                {returnsAt && ` · ${t("problems.returns", { time: format.format(returnsAt) })}`}
            </p>
            {problem.alert && <Actions alert={problem.alert} problem={problem} />}
        </article>
    );
}

function Actions({ alert, problem }: { alert: string; problem: Problem }) {
    const t = useTranslation();
    const action = useAlertAction();
    const roles = useInbox()?.roles;
    const [note, setNote] = useState<string | null>(null);

    return (
        <div className="row wrap">
            {problem.can_take && (
                <Button disabled={action.busy} onClick={() => action.run((api) => api.takeProblem(alert))}>
                    {t("problems.take")}
                </Button>
            )}
            {problem.can_close && <Button onClick={() => setNote("")}>{t("problems.close")}</Button>}
            {(roles?.officer || roles?.auditor) && (
                <Link to={{ page: "alerts", section: "board", item: alert }} className="btn">
                    {t("problems.board")}
                </Link>
            )}
            {action.error && <ErrorText text={action.error} />}
            {note !== null && (
                <FormDialog
                    title={t("problems.close")}
                    label={t("problems.close")}
                    submit={(api) => api.closeProblem(alert, note)}
                    onClose={() => setNote(null)}
                >
                    <p>{t("problems.closeHint", { count: problem.count })}</p>
                    <Field
                        label={t("problems.whatWasDone")}
                        maxLength={NOTE_CHARS_MAX}
                        value={note}
                        onChange={(event) => setNote(event.target.value)}
                    />
                </FormDialog>
            )}
        </div>
    );
}
