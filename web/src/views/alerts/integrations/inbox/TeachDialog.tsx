/** Asks what a message means, and lets the server propose a rule for it. */
import { useState } from "react";
import type { Schemas } from "../../../../client/alerts/api.ts";
import { alertsApiOf } from "../../../data/useAlerts.ts";
import { useServerData } from "../../../data/useServerData.ts";
import { ErrorLine } from "../../../ErrorLine.tsx";
import { Select } from "../../../parts/controls.tsx";
import { useTranslation } from "../../../useTranslation.ts";
import { MEANINGS } from "./labels.ts";
import { RuleDialog } from "./RuleDialog.tsx";

type Entry = Schemas["SourceInboxEntry"];
type Meaning = Schemas["RuleMeaning"];

const EXCERPT_CHARS = 40;

interface Props {
    source: string;
    entry: Entry;
    /** Newest first. */
    messages: Entry[];
    onClose: () => void;
}

export function TeachDialog({ source, entry, messages, onClose }: Props) {
    const t = useTranslation();
    const [problems] = useState(() => possibleProblems(entry, messages));
    const [meaning, setMeaning] = useState<Meaning | null>(null);
    const [problem, setProblem] = useState(problems[0]?.id);
    const [edits, setEdits] = useState<Record<string, Schemas["RuleProposal"]>>({});

    const example = meaning && { message: entry.id, meaning, problem: meaning === "ends" ? problem : null };
    const key = JSON.stringify(example);
    const proposal = useServerData(
        alertsApiOf,
        ["proposed rule", source, key],
        async (api) => example && api.proposeRule(source, example),
    );

    return (
        <RuleDialog
            source={source}
            draft={edits[key] ?? proposal.value}
            onChange={(draft) => setEdits({ ...edits, [key]: draft })}
            onClose={onClose}
        >
            <p className="al-note info">
                <bdi>{excerpt(entry)}</bdi>
            </p>
            <div role="radiogroup" aria-label={t("sources.ruleTitle")}>
                {(Object.keys(MEANINGS) as Meaning[]).map((one) => (
                    <label key={one} className="al-check">
                        <input
                            type="radio"
                            name="meaning"
                            checked={one === meaning}
                            disabled={one === "ends" && problems.length === 0}
                            onChange={() => setMeaning(one)}
                        />
                        {t(MEANINGS[one])}
                    </label>
                ))}
            </div>
            {meaning === "ends" && (
                <Select
                    label={t("sources.whichProblem")}
                    value={problem}
                    options={problems.map((one) => [one.id, excerpt(one)] as const)}
                    onChange={setProblem}
                />
            )}
            <ErrorLine error={proposal.error} />
        </RuleDialog>
    );
}

function excerpt({ message: { subject, text } }: Entry): string {
    const start = text.length > EXCERPT_CHARS ? `${text.slice(0, EXCERPT_CHARS)}…` : text;
    return start ? `${subject} · ${start}` : subject;
}

/** The other wordings with which the sender has raised an alert. The last one before the message comes first. */
function possibleProblems({ id, message }: Entry, messages: Entry[]): Entry[] {
    const raised = messages.filter((one) => one.outcome === "raised" && one.message.sender === message.sender);
    const ordered = [...raised.filter((one) => one.id < id), ...raised.filter((one) => one.id > id)];
    const seen = new Set([message.key]);

    return ordered.filter((one) => !seen.has(one.message.key) && seen.add(one.message.key));
}
