/** The people in a `PeoplePicker`. A name that is typed but not chosen is never dropped without a word. */
import { useState } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { colleaguesOf } from "../../client/people/colleagues.ts";
import type { DirectoryUser } from "../../client/rooms/roomActions.ts";
import { foldCase } from "../../model/folding.ts";
import { useClient } from "../ClientContext.ts";

export interface PeopleChoice {
    chosen: readonly DirectoryUser[];
    setChosen: (chosen: readonly DirectoryUser[]) => void;
    words: string;
    setWords: (words: string) => void;
    /** The form was submitted with words that stand for nobody. */
    isUnresolved: boolean;
    /** Call this before the form is submitted. If words are left, it returns false, and the picker says so. */
    confirm: () => boolean;
    /** Returns the chosen people and the one whom the words name. If they name nobody, it returns null, and the picker says so. */
    withTyped: () => Promise<readonly DirectoryUser[] | null>;
}

/** The only colleague with exactly this name, or the account with this username or user id. */
export async function findTyped(client: AlphornClient, words: string): Promise<DirectoryUser | null> {
    const name = foldCase(words.trim().replace(/\s+/g, " "));
    const { people } = colleaguesOf(client).getSnapshot();
    const [named, namesake] = people.filter((one) => foldCase(one.name) === name);
    if (named) return namesake ? null : named;

    const id = client.actions.toUserId(words);
    return id && (await client.actions.userExists(id)) ? { id, name: id, avatar: null } : null;
}

export function usePeopleChoice(initial: () => readonly DirectoryUser[] = () => []): PeopleChoice {
    const client = useClient();
    const [chosen, setChosen] = useState(initial);
    const [words, setWords] = useState("");
    const [unresolved, setUnresolved] = useState<string | null>(null);
    const isEmpty = words.trim() === "";

    const confirm = (): boolean => {
        if (!isEmpty) setUnresolved(words);
        return isEmpty;
    };

    const withTyped = async (): Promise<readonly DirectoryUser[] | null> => {
        if (isEmpty) return chosen;

        const typed = await findTyped(client, words);
        if (!typed) setUnresolved(words);
        return typed && [...chosen.filter(({ id }) => id !== typed.id), typed];
    };

    return { chosen, setChosen, words, setWords, isUnresolved: unresolved === words, confirm, withTyped };
}
