/** Selects several people. They are shown below the text field until the form is submitted. */
import type { DirectoryUser } from "../../client/rooms/roomActions.ts";
import { Name } from "../../design/Name.tsx";
import { useTranslation } from "../useTranslation.ts";
import { PersonSelect } from "./PersonSelect.tsx";
import { SiteTag } from "../sites/SiteTag.tsx";

interface Props {
    label: string;
    chosen: readonly DirectoryUser[];
    onChange: (chosen: readonly DirectoryUser[]) => void;
    words: string;
    onWords: (words: string) => void;
    without?: readonly string[];
    error?: string | null;
}

export function PeoplePicker({ chosen, onChange, without = [], onWords, ...select }: Props) {
    const t = useTranslation();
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
                            onClick={() => onChange(chosen.filter((one) => one.id !== person.id))}
                        >
                            <Name of={person.name} className="ell" /> <SiteTag userId={person.id} /> ×
                        </button>
                    ))}
                </div>
            )}
            <PersonSelect
                {...select}
                onWords={onWords}
                without={[...without, ...chosen.map((one) => one.id)]}
                onChoose={({ id, name, avatar }) => {
                    onChange([...chosen, { id, name, avatar }]);
                    onWords("");
                }}
                onRemoveLast={() => onChange(chosen.slice(0, -1))}
            />
        </>
    );
}
