/** The user's messages in this room that the server sends later. */
import { Clock, Ellipsis, Pencil, SendHorizontal, Trash2 } from "lucide-react";
import { scheduledMessagesOf, type ScheduledMessage } from "../../client/messages/scheduledMessages.ts";
import { serverNow } from "../../client/serverTime.ts";
import { IconButton } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { upcomingTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { showError } from "../showError.ts";
import { anchorAt, overlay, type Action } from "../timeline/overlays.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

export default function ScheduledList({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const all = useStore(scheduledMessagesOf(useClient()))?.filter((one) => one.roomId === roomId) ?? [];
    if (all.length === 0) return null;
    return (
        <ul className="scheduled" aria-label={t("composer.scheduled")}>
            {all.map((one) => (
                <Row key={one.id} one={one} />
            ))}
        </ul>
    );
}

function Row({ one }: { one: ScheduledMessage }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const scheduled = scheduledMessagesOf(client);
    const { roomId, text } = one;
    const edit = async (): Promise<void> => {
        await scheduled.cancel(one.id);
        client.drafts.append(roomId, text ?? "");
    };
    const actions = (): Action[] => [
        {
            id: "now",
            label: "composer.sendNow",
            icon: <SendHorizontal className="i" aria-hidden="true" />,
            run: () => void scheduled.sendNow(one.id).catch(showError),
        },
        // The text would mix with what is in the message field.
        ...(text !== null && client.drafts.get(roomId) === ""
            ? [
                  {
                      id: "edit",
                      label: "composer.editScheduled" as const,
                      icon: <Pencil className="i" aria-hidden="true" />,
                      run: () => void edit().catch(showError),
                  },
              ]
            : []),
        {
            id: "delete",
            label: "composer.deleteScheduled",
            icon: <Trash2 className="i" aria-hidden="true" />,
            danger: true,
            run: () => void scheduled.cancel(one.id).catch(showError),
        },
    ];
    return (
        <li className="about">
            <Clock className="i s" aria-hidden="true" />
            <span className="grow ell">
                <b>{t("composer.sendsAt", { time: upcomingTime(one.sendAt, serverNow(), language) })}</b>{" "}
                <span className="dim" dir="auto">
                    {text}
                </span>
            </span>
            <IconButton
                label={t("composer.scheduledActions")}
                aria-haspopup="menu"
                onClick={(event) =>
                    overlay.set({ kind: "menu", anchor: anchorAt(event.currentTarget), actions: actions() })
                }
            >
                <Ellipsis className="i s" aria-hidden="true" />
            </IconButton>
        </li>
    );
}
