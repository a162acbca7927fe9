/** Ctrl K: finds rooms, users and commands. */
import { Dialog } from "@base-ui/react/dialog";
import { Search } from "lucide-react";
import { useId, useState, type KeyboardEvent, type ReactNode } from "react";
import { matchScore, rankRooms } from "../../model/quickSwitcher.ts";
import { useCloseOnBack } from "../../design/closeOnBack.ts";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { showPerson } from "../people/personStore.ts";
import { usePeople } from "../people/usePeople.ts";
import { workLine } from "../../model/colleagues.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { searchWords } from "./quickSwitcherStore.ts";
import { useCommands } from "./useCommands.tsx";
import { useConnectionStatus } from "../state/connection.ts";
import "./quickSwitcher.css";

interface SwitcherEntry {
    id: string;
    group: string | null;
    content: ReactNode;
    run: () => void;
}

const ROOMS_MAX = 8;
const PEOPLE_MAX = 5;

function useSwitcherEntries(words: string): SwitcherEntry[] {
    const t = useTranslation();
    const client = useClient();
    const rooms = useStore(client.rooms);
    const commands = useCommands();
    const { people } = usePeople(words);
    const typed = words.trim();
    const choices: SwitcherEntry[] = rankRooms(rooms, typed, ROOMS_MAX).map((room) => ({
        id: room.id,
        group: t("jump.rooms"),
        content: (
            <>
                <MxcAvatar id={room.person ?? room.id} name={room.name} mxc={room.avatar} kind={room.kind} size="s" />
                <Name of={room.name} className="ell grow" />
            </>
        ),
        run: () => router.go({ page: "chats", room: room.id }),
    }));
    for (const { id, label, icon: Icon, run } of commands.filter((one) => matchScore(one.label, typed) > 0)) {
        choices.push({
            id: `command-${id}`,
            group: t("jump.commands"),
            content: (
                <>
                    <Icon className="i jump-icon" aria-hidden="true" />
                    <span className="ell grow">{label}</span>
                </>
            ),
            run,
        });
    }
    if (typed) {
        for (const person of people.slice(0, PEOPLE_MAX)) {
            choices.push({
                id: person.id,
                group: t("jump.people"),
                content: (
                    <>
                        <MxcAvatar id={person.id} name={person.name} mxc={person.avatar} size="s" />
                        <Name of={person.name} className="ell" />
                        <span className="xs dim ell grow">{workLine(person)}</span>
                    </>
                ),
                run: () => showPerson(person.id),
            });
        }
        // At the end, so that Enter opens the best match.
        choices.push({
            id: "messages",
            group: null,
            content: (
                <>
                    <Search className="i jump-icon" aria-hidden="true" />
                    <span className="ell grow">{t("jump.messages", { words: `\u2068${typed}\u2069` })}</span>
                </>
            ),
            run: () => {
                searchWords.set(typed);
                router.go({ page: "chats", view: "search" });
            },
        });
    }
    return choices;
}

export default function QuickSwitcher({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const isOffline = useConnectionStatus().state === "offline";
    const id = useId();
    const [words, setWords] = useState("");
    const [at, setAt] = useState(0);
    const choices = useSwitcherEntries(words);
    useCloseOnBack(true, onClose);
    const current = Math.min(at, choices.length - 1);
    const choose = (choice: SwitcherEntry | undefined): void => {
        if (!choice) return;
        onClose();
        choice.run();
    };
    const press = (event: KeyboardEvent): void => {
        const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
        if (step !== 0) {
            event.preventDefault();
            const next = (current + step + choices.length) % Math.max(1, choices.length);
            setAt(next);
            document.getElementById(`${id}-${next}`)?.scrollIntoView({ block: "nearest" });
        } else if (event.key === "Enter") {
            event.preventDefault();
            choose(choices[current]);
        }
    };
    return (
        <Dialog.Root open onOpenChange={(open) => !open && onClose()}>
            <Dialog.Portal>
                <Dialog.Backdrop className="dlg-back" />
                <Dialog.Popup className="dlg dlg-pop jump" aria-label={t("jump.title")}>
                    <label className="jump-field">
                        <Search className="i" aria-hidden="true" />
                        <input
                            type="text"
                            role="combobox"
                            data-search
                            autoFocus
                            autoComplete="off"
                            spellCheck={false}
                            aria-expanded="true"
                            aria-controls={`${id}-list`}
                            aria-activedescendant={choices[current] ? `${id}-${current}` : undefined}
                            aria-label={t("jump.title")}
                            placeholder={t("jump.placeholder")}
                            value={words}
                            onChange={(event) => {
                                setWords(event.target.value);
                                setAt(0);
                            }}
                            onKeyDown={press}
                        />
                        <kbd aria-hidden="true">Esc</kbd>
                    </label>
                    <div className="jump-list" role="listbox" id={`${id}-list`} aria-label={t("jump.title")}>
                        {choices.map((choice, index) => (
                            <div key={choice.id} className="contents" role="presentation">
                                {choice.group && choice.group !== choices[index - 1]?.group && (
                                    <div className="sec" role="presentation">
                                        {choice.group}
                                    </div>
                                )}
                                <div
                                    id={`${id}-${index}`}
                                    role="option"
                                    aria-selected={index === current}
                                    className={index === current ? "jump-row on" : "jump-row"}
                                    onMouseMove={() => setAt(index)}
                                    onClick={() => choose(choice)}
                                >
                                    {choice.content}
                                </div>
                            </div>
                        ))}
                    </div>
                    {choices.length === 0 && (
                        <p className="muted jump-none">{t(isOffline ? "errors.notLoaded" : "jump.none")}</p>
                    )}
                </Dialog.Popup>
            </Dialog.Portal>
        </Dialog.Root>
    );
}
