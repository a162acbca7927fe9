/** The text of a message: sanitised HTML, or plain text with links. HTML of other users is shown nowhere else. */
import { memo, useEffect, useMemo, useReducer, useState } from "react";
import { Button } from "../../design/Button.tsx";
import { useClient } from "../ClientContext.ts";
import { linksIn } from "../../model/permalink.ts";
import { plainText } from "../../model/plainText.ts";
import { useTranslation } from "../useTranslation.ts";
import { useRoomId } from "../state/RoomIdContext.ts";
import { linkAttributes, followLink, revealSpoiler } from "./links.ts";
import { sanitise } from "./sanitise.ts";

const LONG_CHARACTERS = 3500;
const LONG_LINES = 50;

/** Mentions follow the names of members, which can arrive after the message. */
function useSafeHtml(html: string | null): string | null {
    const t = useTranslation();
    const client = useClient();
    const roomId = useRoomId();
    const [version, onRename] = useReducer((count: number) => count + 1, 0);

    const { safe, names } = useMemo(() => {
        const names = new Map<string, string | null>();
        const nameOf = (id: string): string | null => names.set(id, client.messages.memberName(roomId, id)).get(id)!;

        return { safe: html === null ? null : sanitise(html, nameOf, t("timeline.hiddenText")), names };
    }, [html, client, roomId, t, version]);

    useEffect(() => {
        const room = names.size > 0 && client.sdk.getRoom(roomId);
        return room ? client.messages.memberNames.watch(room, names, onRename) : undefined;
    }, [client, roomId, names]);

    return safe;
}

export const MessageText = memo(function MessageText({ body, html }: { body: string; html: string | null }) {
    const t = useTranslation();
    const client = useClient();
    const roomId = useRoomId();
    const safe = useSafeHtml(html);
    const [open, setOpen] = useState(false);
    const long = (html ?? body).length > LONG_CHARACTERS || (body.match(/\n/g)?.length ?? 0) > LONG_LINES;
    const folded = long && !open ? " folded" : "";
    const rich = safe !== null && safe.trim() !== "";
    const text = rich ? body : plainText(body, html);
    return (
        <>
            {rich ? (
                <div
                    className={`html${folded}`}
                    dir="auto"
                    onClick={(event) => revealSpoiler(event) || followLink(event, roomId, client.rooms)}
                    onKeyDown={(event) => event.key === "Enter" && revealSpoiler(event)}
                    // biome-ignore lint/security/noDangerouslySetInnerHtml: sanitised above; the only place that shows HTML of others
                    dangerouslySetInnerHTML={{ __html: safe }}
                />
            ) : (
                <p className={`plain${folded}`} dir="auto" onClick={(event) => followLink(event, roomId, client.rooms)}>
                    <span className="lines">{withLinks(folded ? text.slice(0, LONG_CHARACTERS) : text)}</span>
                </p>
            )}
            {folded && (
                <Button variant="plain" size="small" onClick={() => setOpen(true)}>
                    {t("timeline.showAll")}
                </Button>
            )}
        </>
    );
});

function withLinks(body: string): React.ReactNode[] {
    const parts: React.ReactNode[] = [];
    let at = 0;
    for (const { from, to, text, href } of linksIn(body)) {
        parts.push(body.slice(at, from));
        parts.push(
            <a key={from} {...linkAttributes(href)}>
                {text}
                {strangeHost(text)}
            </a>,
        );
        at = to;
    }
    parts.push(body.slice(at));
    return parts;
}

/** For "https://bank.example@evil.example", returns the host to which it leads. */
function strangeHost(address: string): string {
    try {
        const { username, host } = new URL(address);
        return username === "" ? "" : ` (${host})`;
    } catch {
        return "";
    }
}
