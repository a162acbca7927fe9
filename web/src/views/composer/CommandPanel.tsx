/** Above the message field: private responses to commands, and where the command goes that is being typed. */
import { LockOpen, X } from "lucide-react";
import { commandsOf, type Command, type CommandResponse } from "../../client/integrations/commands.ts";
import { IconButton } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { errorMessage } from "../errorMessage.ts";
import { MessageText } from "../timeline/MessageText.tsx";
import { useTranslation } from "../useTranslation.ts";
import "../integrations/integrations.css";

export default function CommandPanel({ room, command }: { room: RoomSummary; command?: Command }) {
    const t = useTranslation();
    const commands = commandsOf(useClient().sdk);
    const responses = useStore(commands.responses).filter(({ roomId }) => roomId === room.id);
    const host = command?.origin.replace(/^\w+:\/\//, "") ?? "";
    return (
        <div className="command-panel" role="log" aria-label={t("hooks.commands")}>
            {responses.map((response) => (
                <div key={response.id} className="command-response">
                    <div className="grow">
                        <p className="xs muted">
                            <span className="mono">{response.call}</span> · {t("hooks.onlyYou")}
                        </p>
                        <ResponseText response={response} />
                    </div>
                    <IconButton label={t("shell.close")} onClick={() => commands.dismiss(response.id)}>
                        <X className="i s" aria-hidden="true" />
                    </IconButton>
                </div>
            ))}
            {command?.description && <p className="sm">{command.description}</p>}
            {command && (
                <p className={room.encrypted ? "sm ct urgent" : "sm muted"}>
                    {room.encrypted && <LockOpen className="i s" aria-hidden="true" />}{" "}
                    {t(room.encrypted ? "hooks.leavesEncryption" : "hooks.goesTo", { host })}
                </p>
            )}
        </div>
    );
}

function ResponseText({ response: { state, body, html } }: { response: CommandResponse }) {
    const t = useTranslation();
    if (state === "waiting") return <p className="muted">{t("hooks.waiting")}</p>;
    if (state === "done") return <MessageText body={body ?? ""} html={html ?? null} />;
    return <ErrorLine error={state === "silent" ? "hooks.noResponse" : errorMessage(state)} />;
}
