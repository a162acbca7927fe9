/** The verdict, and the lines that it rests on: the next thing to do, the other gaps, and the rest in folds. */
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useTranslation } from "../../useTranslation.ts";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { Line, type LineProps } from "./Line.tsx";
import { kindOf } from "./remedies.ts";

/** Stands for the lines that the order does not name. */
const OTHERS = "*";

/** The order of setting up. The address comes first, because invitations contain it. */
const ORDER = [
    "address",
    "certificate",
    "people",
    "sign-in",
    "ringing",
    "senders",
    "templates",
    "test",
    "backup",
    "backup/deletable",
    "machines",
    OTHERS,
    "phones/offline",
    "budget/offline",
    "sign-in/offline",
    "address/offline",
    "certificate/offline",
    "folder",
    "rehearsal/offline",
];

const FOLDS = [
    ["accepted", "adminReadiness.acceptedGaps"],
    ["note", "adminReadiness.notes"],
    ["ready", "adminReadiness.inOrder"],
] as const satisfies readonly (readonly [LineProps["state"], TranslationKey])[];

function position({ id }: LineProps): number {
    return ORDER.indexOf(ORDER.includes(kindOf(id)) ? kindOf(id) : OTHERS);
}

/** A failure that affects everybody matters more than one that affects some. */
function urgency({ isFailing, findings }: LineProps): number {
    if (!isFailing) return 0;
    return findings?.some(({ grade }) => grade === "problem") ? 2 : 1;
}

interface ChecklistProps {
    lines: LineProps[];
    /** The server has not answered, so no verdict is given. */
    isStale: boolean;
    reload: () => void;
}

export function Checklist({ lines, isStale, reload }: ChecklistProps) {
    const t = useTranslation();
    const sorted = lines.toSorted((a, b) => urgency(b) - urgency(a) || position(a) - position(b));
    const linesIn = (wanted: LineProps["state"]): LineProps[] => sorted.filter(({ state }) => state === wanted);
    const gaps = linesIn("gap");

    return (
        <section className="readiness">
            {!isStale && <Verdict gaps={gaps} hasAccepted={linesIn("accepted").length > 0} />}

            {/* One list, so that an open dialog survives when another line becomes the first. */}
            {gaps.length > 0 && (
                <ol>
                    {gaps.map((line, index) => (
                        <Line key={line.id} {...line} isNext={index === 0} reload={reload} />
                    ))}
                </ol>
            )}

            {FOLDS.map(([state, label]) => {
                const folded = linesIn(state);
                if (folded.length === 0) return null;

                return (
                    <details key={state} className="fold" open={folded.some(({ isFailing }) => isFailing)}>
                        <summary>{t(label, { count: folded.length })}</summary>
                        <ul>
                            {folded.map((line) => (
                                <Line key={line.id} {...line} reload={reload} />
                            ))}
                        </ul>
                    </details>
                );
            })}
        </section>
    );
}

function Verdict({ gaps, hasAccepted }: { gaps: LineProps[]; hasAccepted: boolean }) {
    const t = useTranslation();

    if (gaps.length > 0) {
        const isReadyToday = gaps.every(({ findings }) => findings?.[0]?.without_internet);
        return (
            <p role="status">
                <b>{t(isReadyToday ? "adminReadiness.notReadyOffline" : "adminReadiness.notReady")}</b> ·{" "}
                {t("adminReadiness.notReadyText", { count: gaps.length })}
            </p>
        );
    }

    if (hasAccepted)
        return (
            <StatusSummary
                tone="calm"
                title={t("adminReadiness.nothingToDo")}
                text={t("adminReadiness.acceptedGapsText")}
            />
        );

    return <StatusSummary tone="ok" title={t("adminReadiness.ready")} text={t("adminReadiness.readyText")} />;
}
