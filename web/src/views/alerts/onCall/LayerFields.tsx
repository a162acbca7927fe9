/** One layer of a rota: a daily shift, and the people who take turns at it. */
import { ArrowUp, X } from "lucide-react";
import { WEEKDAYS, type Layer } from "../../../client/alerts/rotas.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Checkbox, PersonButton, PersonName } from "../../parts/controls.tsx";

/** A year that starts on a Monday. */
const YEAR = 2024;

export function LayerFields({ layer, onChange }: { layer: Layer; onChange: (layer: Layer | null) => void }) {
    const t = useTranslation();
    const weekday = new Intl.DateTimeFormat(useLanguage(), { weekday: "short" });
    const set = (part: Partial<Layer>) => onChange({ ...layer, ...part });
    const bind = (key: "name" | "from" | "to" | "first_day") => ({
        required: true,
        value: layer[key],
        onChange: (event: { target: HTMLInputElement }) => set({ [key]: event.target.value }),
    });
    return (
        <div className="card al-box" role="group" aria-label={layer.name}>
            <div className="oc-fields">
                <Field label={t("onCall.layerName")} maxLength={40} {...bind("name")} />
                <Field label={t("onCall.start")} type="time" {...bind("from")} />
                <Field
                    label={t(layer.to > layer.from ? "onCall.end" : "onCall.endNextDay")}
                    type="time"
                    {...bind("to")}
                />
                <Field
                    label={t("onCall.perTurn")}
                    type="number"
                    required
                    min={1}
                    max={366}
                    value={layer.shifts_per_turn || ""}
                    onChange={(event) => set({ shifts_per_turn: Number(event.target.value) })}
                />
                <Field label={t("onCall.firstDay")} type="date" {...bind("first_day")} />
                <Field
                    label={t("onCall.lastDay")}
                    type="date"
                    min={layer.first_day}
                    value={layer.last_day ?? ""}
                    onChange={(event) => set({ last_day: event.target.value || null })}
                />
            </div>
            <div className="row wrap">
                {WEEKDAYS.map((day) => (
                    <Checkbox
                        key={day}
                        label={weekday.format(new Date(YEAR, 0, day))}
                        checked={layer.weekdays.includes(day)}
                        onChange={(on) =>
                            set({
                                weekdays: WEEKDAYS.filter((other) =>
                                    other === day ? on : layer.weekdays.includes(other),
                                ),
                            })
                        }
                    />
                ))}
            </div>
            <Turns people={layer.people} onChange={(people) => set({ people })} />
            <div className="row wrap">
                <PersonButton
                    withMe
                    label={t("onCall.addPerson")}
                    onChoose={(person) => set({ people: [...layer.people, person.user_id] })}
                />
                <Button variant="plain" className="end" onClick={() => onChange(null)}>
                    {t("onCall.removeLayer")}
                </Button>
            </div>
        </div>
    );
}

function Turns({ people, onChange }: { people: string[]; onChange: (people: string[]) => void }) {
    const t = useTranslation();
    const moveUp = (index: number) =>
        onChange([...people.slice(0, index - 1), people[index]!, people[index - 1]!, ...people.slice(index + 1)]);
    if (people.length === 0) return <p className="hint">{t("onCall.turnsHint")}</p>;
    return (
        <ol className="oc-turns">
            {[...people.entries()].map(([index, user]) => (
                <li key={index} className="row">
                    <span className="grow">
                        {index + 1}. <PersonName id={user} />
                    </span>
                    {index > 0 && (
                        <IconButton label={t("onCall.moveUp")} onClick={() => moveUp(index)}>
                            <ArrowUp className="i" aria-hidden="true" />
                        </IconButton>
                    )}
                    <IconButton
                        label={t("alerts.remove")}
                        onClick={() => onChange(people.filter((_, at) => at !== index))}
                    >
                        <X className="i" aria-hidden="true" />
                    </IconButton>
                </li>
            ))}
        </ol>
    );
}
