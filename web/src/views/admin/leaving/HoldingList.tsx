/** The things of one kind that a person holds, each with its decision. */
import {
    choiceFor,
    heirsOf,
    keyOf,
    type Choice,
    type LeavingPlan,
    type Thing,
    type Things,
} from "../../../client/holdings/leavingPlan.ts";
import { Name } from "../../../design/Name.tsx";
import { formatCount } from "../../../model/admin/format.ts";
import { Blanks } from "../../parts/Blanks.tsx";
import { PersonName } from "../../parts/controls.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { fateText, KIND_LABELS, roleNames } from "./holdingLabels.ts";

interface Props {
    things: Things;
    plan: LeavingPlan;
    onChoose: (key: string, choice: Choice) => void;
}

function ThingName({ kind, name }: Pick<Things, "kind"> & Pick<Thing, "name">) {
    if (kind === "template")
        return (
            <bdi>
                <Blanks of={name} />
            </bdi>
        );
    return kind === "deputy" ? <PersonName id={name} /> : <Name of={name} />;
}

export function HoldingList({ things, plan, onChoose }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const title = t(KIND_LABELS[things.kind]);
    const unlisted = things.count - things.things.length;

    return (
        <section className="leaving-section" aria-label={title} data-kind={things.kind}>
            <h2>
                {title} ({formatCount(things.count, language)})
            </h2>
            <p className="sm muted adm-about">
                {t(fateText(things))}{" "}
                {things.needed_roles.length > 0 &&
                    t("adminLeaving.neededRoles", { roles: roleNames(things.needed_roles, t) })}
            </p>
            <ul className="card leaving-list">
                {things.things.map((thing) => (
                    <li key={thing.id}>
                        <span className="grow">
                            <b>
                                <ThingName kind={things.kind} name={thing.name} />
                            </b>{" "}
                            {thing.is_stopped && <span className="tag urgent">{t("adminLeaving.stopped")}</span>}
                        </span>
                        {things.actions.length > 1 && (
                            <ChoiceSelect things={things} thing={thing} plan={plan} onChoose={onChoose} />
                        )}
                    </li>
                ))}
            </ul>
            {unlisted > 0 && <p className="sm dim">{t("adminLeaving.unlisted", { count: unlisted })}</p>}
        </section>
    );
}

const optionValue = ({ action, to }: Choice): string => `${action} ${to ?? ""}`;

function ChoiceSelect({ things, thing, plan, onChoose }: Props & { thing: Thing }) {
    const t = useTranslation();
    const endLabel = things.kind === "room" ? "adminLeaving.closeRoom" : "adminLeaving.end";
    const options: [Choice, string][] = [
        [{ action: "later" }, t("adminLeaving.later")],
        ...heirsOf(things, thing, plan.successor).map(({ user_id, name }): [Choice, string] => [
            { action: "hand_over", to: user_id },
            t("adminLeaving.handOverTo", { name }),
        ]),
        [{ action: "end" }, t(things.kind === "administrator" ? "adminPeople.takeRights" : endLabel)],
    ];

    return (
        <select
            className="in"
            aria-label={t("adminLeaving.decisionFor", { name: thing.name })}
            value={optionValue(choiceFor(plan, things, thing))}
            onChange={(event) => {
                const [choice] = options[event.target.selectedIndex] ?? [];
                if (choice) onChoose(keyOf(things.kind, thing), choice);
            }}
        >
            {options.map(([choice, label]) => (
                <option key={optionValue(choice)} value={optionValue(choice)}>
                    {label}
                </option>
            ))}
        </select>
    );
}
