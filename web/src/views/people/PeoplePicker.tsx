/** Selects several people. They are shown below the text field until the form is submitted. */
import { Name } from "../../design/Name.tsx";
import { useTranslation } from "../useTranslation.ts";
import { PersonSelect } from "./PersonSelect.tsx";
import type { PeopleChoice } from "./usePeopleChoice.ts";
import { SiteTag } from "../sites/SiteTag.tsx";

interface Props {
    label: string;
    choice: PeopleChoice;
    without?: readonly string[];
}

export function PeoplePicker({ label, choice, without = [] }: Props) {
    const t = useTranslation();
    const { chosen, setChosen, words, setWords, isUnresolved } = choice;
    return (
        <>
            {chosen.length > 0 && (
                <div className="picked">
                    {chosen.map((person) => (
                        <button
                            key={person.id}
                            type="button"
                            className="chip on"
                            title={t("people.unpick", { name: person.name })}
                            onClick={() => setChosen(chosen.filter((one) => one.id !== person.id))}
                        >
                            <Name of={person.name} className="ell" /> <SiteTag userId={person.id} /> ×
                        </button>
                    ))}
                </div>
            )}
            <PersonSelect
                label={label}
                error={isUnresolved ? t("people.chooseOrClear", { words }) : null}
                words={words}
                onWords={setWords}
                without={[...without, ...chosen.map((one) => one.id)]}
                onChoose={({ id, name, avatar }) => {
                    setChosen([...chosen, { id, name, avatar }]);
                    setWords("");
                }}
                onRemoveLast={() => setChosen(chosen.slice(0, -1))}
            />
        </>
    );
}
