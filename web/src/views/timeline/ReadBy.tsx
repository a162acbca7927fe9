/** The users who have read a message. */
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { useClient } from "../ClientContext.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { PersonLine } from "../people/PersonLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { useAllMembers } from "../data/useAllMembers.ts";

export default function ReadBy({ roomId, eventId, onClose }: { roomId: string; eventId: string; onClose: () => void }) {
    const t = useTranslation();
    useAllMembers(roomId);
    const people = useClient().messages.readBy(roomId, eventId);
    return (
        <Dialog title={t("timeline.seenBy")} closeLabel={t("timeline.closeThis")} onClose={onClose}>
            {people.length === 0 && <p className="muted">{t("messages.seenByNone")}</p>}
            <ul className="choice">
                {people.slice(0, 500).map((one) => (
                    <li key={one.id} className="line-row">
                        <MxcAvatar id={one.id} name={one.name} mxc={one.avatar} size="s" />
                        <Name of={one.name} className="grow ell" />
                        <PersonLine userId={one.id} />
                    </li>
                ))}
            </ul>
        </Dialog>
    );
}
