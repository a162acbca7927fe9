/** The list of suggestions above the message field. */
import { Users } from "lucide-react";
import { Name } from "../../design/Name.tsx";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { PersonLine } from "../people/PersonLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import type { Suggestion } from "./useSuggestions.ts";

export default function Suggestions({
    id,
    all,
    at,
    onSelect,
}: {
    id: string;
    all: readonly Suggestion[];
    at: number;
    onSelect: (one: Suggestion) => void;
}) {
    const t = useTranslation();
    return (
        <ul className="suggest" role="listbox" id={id} aria-label={t("composer.suggestions")}>
            {all.map((one, index) => (
                <li
                    key={
                        one.kind === "emoji"
                            ? one.emoji.text
                            : one.kind === "command"
                              ? one.command.name
                              : one.mention.id
                    }
                    id={`${id}-${index}`}
                    role="option"
                    aria-selected={index === at}
                    // The field keeps the focus. A finger that begins to scroll here selects nothing.
                    onMouseDown={(event) => event.preventDefault()}
                    onClick={() => onSelect(one)}
                >
                    {one.kind === "emoji" ? (
                        <>
                            <span className="pic">{one.emoji.text}</span> {one.emoji.label}{" "}
                            <span className="xs dim end">:{one.emoji.short}:</span>
                        </>
                    ) : one.kind === "command" ? (
                        <>
                            <span className="mono">/{one.command.name}</span>{" "}
                            <span className="xs dim end ell">{one.command.description}</span>
                        </>
                    ) : one.mention.id === "@room" ? (
                        <>
                            <Users className="i" aria-hidden="true" /> {one.mention.name}{" "}
                            <span className="xs dim end">@room</span>
                        </>
                    ) : (
                        <>
                            <MxcAvatar id={one.mention.id} name={one.mention.name} mxc={one.avatar} size="x" />{" "}
                            <Name of={one.mention.name} className="ell" />{" "}
                            <PersonLine userId={one.mention.id} className="xs dim end ell" />
                        </>
                    )}
                </li>
            ))}
        </ul>
    );
}
