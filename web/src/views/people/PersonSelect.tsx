/**
 * Selects people by name, role or department. The text field keeps the focus: arrow keys select somebody in the list,
 * and Enter chooses them.
 */
import { useEffect, useId, useRef, useState, type KeyboardEvent } from "react";
import { Virtualizer, type VirtualizerHandle } from "virtua";
import type { Colleague } from "../../model/colleagues.ts";
import { Field } from "../../design/Field.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { PersonSummary } from "./PersonSummary.tsx";
import { usePeople } from "./usePeople.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import "./people.css";

interface Props {
    label: string;
    hint?: string;
    error?: string | null;
    words: string;
    onWords: (words: string) => void;
    /** Users that are not in the list, for example because they have been chosen already. */
    without?: readonly string[];
    onChoose: (person: Colleague) => void;
    /** Backspace in the empty field. */
    onRemoveLast?: () => void;
}

type Entry = { heading: "people.recent" | "people.everybody" } | { person: Colleague };

const RECENT_MAX = 5;

export function PersonSelect({ words, onWords, without = [], onChoose, onRemoveLast, ...field }: Props) {
    const t = useTranslation();
    const id = useId();
    const input = useRef<HTMLInputElement>(null);
    const scroller = useRef<HTMLDivElement>(null);
    const list = useRef<VirtualizerHandle>(null);
    const [at, setAt] = useState(0);
    const { people, searching, hasFailed } = usePeople(words);
    const entries = useEntries(
        people.filter((one) => !without.includes(one.id)),
        words,
    );
    const choices = entries.flatMap((entry) => ("person" in entry ? [entry.person] : []));
    const current = choices[Math.min(at, choices.length - 1)];
    // The field can be out of sight in a long form.
    useEffect(() => {
        if (field.error) input.current?.focus();
    }, [field.error]);
    const choose = (person: Colleague): void => {
        onChoose(person);
        setAt(0);
        input.current?.focus();
    };
    const press = (event: KeyboardEvent): void => {
        const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
        if (step !== 0 && choices.length > 0) {
            event.preventDefault();
            const next = (Math.min(at, choices.length - 1) + step + choices.length) % choices.length;
            setAt(next);
            list.current?.scrollToIndex(
                entries.findIndex((entry) => "person" in entry && entry.person === choices[next]),
                { align: "nearest" },
            );
        } else if (event.key === "Enter" && current && (words.trim() !== "" || at > 0)) {
            event.preventDefault();
            choose(current);
        } else if (event.key === "Backspace" && words === "") onRemoveLast?.();
    };
    return (
        <>
            <Field
                {...field}
                ref={input}
                name="person"
                role="combobox"
                aria-expanded={choices.length > 0}
                aria-controls={`${id}-list`}
                aria-activedescendant={current ? `${id}-${current.id}` : undefined}
                autoComplete="off"
                autoCapitalize="none"
                spellCheck={false}
                value={words}
                onChange={(event) => {
                    onWords(event.target.value);
                    setAt(0);
                }}
                onKeyDown={press}
            />
            <div
                className="people-select"
                id={`${id}-list`}
                // An empty listbox is invalid.
                role={choices.length > 0 ? "listbox" : undefined}
                aria-label={choices.length > 0 ? t("people.found") : undefined}
                ref={scroller}
            >
                <Virtualizer ref={list} scrollRef={scroller} itemSize={52}>
                    {entries.map((entry) =>
                        "heading" in entry ? (
                            <div key={entry.heading} className="sec in-list" role="presentation">
                                {t(entry.heading)}
                            </div>
                        ) : (
                            <div
                                key={entry.person.id}
                                id={`${id}-${entry.person.id}`}
                                role="option"
                                aria-selected={entry.person === current}
                                className={entry.person === current ? "prow on" : "prow"}
                                data-person={entry.person.id}
                                // The text field keeps the focus.
                                onMouseDown={(event) => event.preventDefault()}
                                onClick={() => choose(entry.person)}
                            >
                                <PersonSummary person={entry.person} />
                            </div>
                        ),
                    )}
                </Virtualizer>
                {choices.length === 0 && hasFailed && <ErrorLine error="errors.notLoaded" />}
                {choices.length === 0 && !searching && !hasFailed && (
                    <p className="muted pad">{t(words.trim() === "" ? "people.nobodyYetText" : "people.nobody")}</p>
                )}
            </div>
        </>
    );
}

/** Without a search, people with whom this user chats come first. */
function useEntries(people: readonly Colleague[], words: string): Entry[] {
    const rooms = useStore(useClient().rooms);
    if (words.trim() !== "") return people.map((person) => ({ person }));
    const recent = rooms
        .filter((room) => room.kind === "person" && room.membership === "join")
        .flatMap((room) => people.find((one) => one.id === room.person) ?? [])
        .slice(0, RECENT_MAX);
    const others = people.filter((one) => !recent.includes(one));
    if (recent.length === 0 || others.length === 0) return people.map((person) => ({ person }));
    return [
        { heading: "people.recent" },
        ...recent.map((person) => ({ person })),
        { heading: "people.everybody" },
        ...others.map((person) => ({ person })),
    ];
}
