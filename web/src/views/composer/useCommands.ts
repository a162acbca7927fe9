/** The slash commands for the text in the message field. They are loaded when a text starts with a slash. */
import { useEffect } from "react";
import { commandsOf, type Command } from "../../client/integrations/commands.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";

const SUGGESTIONS_MAX = 7;

interface TypedCommand {
    /** The commands whose names start with the text. */
    suggested: readonly Command[];
    /** The command that the text calls. */
    command: Command | undefined;
    hasResponses: boolean;
    call(command: Command): void;
}

export function useCommands(roomId: string, text: string): TypedCommand {
    const commands = commandsOf(useClient().sdk);
    const all = useStore(commands.list);
    const responses = useStore(commands.responses);
    const hasSlash = text.startsWith("/");
    useEffect(() => {
        if (hasSlash) commands.load();
    }, [commands, hasSlash]);
    const [word] = text.split(/\s/, 1);
    const command = all.find(({ name }) => word === `/${name}`);
    const suggested = hasSlash && !command ? all.filter(({ name }) => `/${name}`.startsWith(text)) : [];
    return {
        suggested: suggested.slice(0, SUGGESTIONS_MAX),
        command,
        hasResponses: responses.some((response) => response.roomId === roomId),
        call: ({ name }) => void commands.call(roomId, name, text),
    };
}
