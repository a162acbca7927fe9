/** The chat of a meeting, for guests: texts only. */
import { SendHorizontal } from "lucide-react";
import { useEffect, useRef, useState, type FormEvent } from "react";
import type { GuestVisit } from "../../client/meetings/guestVisit.ts";
import { IconButton } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

export function GuestChat({ visit }: { visit: GuestVisit }) {
    const t = useTranslation();
    const messages = useStore(visit.messages);
    const action = useAsyncAction();
    const [text, setText] = useState("");
    const list = useRef<HTMLDivElement>(null);
    useEffect(() => {
        if (messages.length > 0) list.current?.lastElementChild?.scrollIntoView();
    }, [messages]);
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (text.trim() !== "" && !action.busy && (await action.run(() => visit.send(text)))) setText("");
    };
    return (
        <div className="guest-chat">
            <div ref={list} role="log">
                {messages.map(({ id, sender, text: body }) => (
                    <p key={id}>
                        <Name of={sender.name} className="b" />
                        <span dir="auto" className={body === null ? "muted" : undefined}>
                            {body ?? t("meetings.notShown")}
                        </span>
                    </p>
                ))}
            </div>
            <ErrorLine error={action.error} />
            <form className="row" onSubmit={submit}>
                <input
                    className="in grow"
                    aria-label={t("meetings.message")}
                    maxLength={4000}
                    readOnly={action.busy}
                    value={text}
                    onChange={(event) => setText(event.target.value)}
                />
                <IconButton type="submit" label={t("meetings.send")}>
                    <SendHorizontal className="i" aria-hidden="true" />
                </IconButton>
            </form>
        </div>
    );
}
