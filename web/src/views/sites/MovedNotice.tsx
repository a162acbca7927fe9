/** Says that a person has moved to another site, and leads to the new account. */
import { Truck } from "lucide-react";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { siteOf } from "../../model/sites.ts";
import { useClient } from "../ClientContext.ts";
import { useProfile } from "../data/useProfile.ts";
import { router } from "../router.ts";
import { showError } from "../showError.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import "./sites.css";

interface Props {
    userId: string;
    /** A direct chat with the old account. It continues if the new one has joined it. */
    roomId?: string;
    onOpen?: () => void;
}

export default function MovedNotice({ userId, roomId, onOpen }: Props) {
    const t = useTranslation();
    const client = useClient();
    const list = useStore(client.sites);
    const { name, movedTo } = useProfile(userId).profile;
    // Any server can write this into a profile, but only sites are believed.
    const [from, to] = [userId, movedTo].map((id) => list && id && siteOf(list, id));
    if (!movedTo || !from || !to || from === to) return null;
    const site = to.name;
    const follow = async (): Promise<void> => {
        const hasJoined = (id: string): boolean => client.sdk.getRoom(id)?.getMember(movedTo)?.membership === "join";
        const chat = roomId ?? client.rooms.getSnapshot().find((room) => room.person === userId)?.id;
        if (chat && hasJoined(chat)) await client.actions.followMove(chat, userId, movedTo);
        const room = chat && hasJoined(chat) ? chat : await client.actions.openDirect(movedTo);
        onOpen?.();
        router.go({ page: "chats", room });
    };
    return (
        <div className="row wrap moved-notice" role="note">
            <Truck className="i" aria-hidden="true" />
            <span className="grow">
                <Trans of="sites.moved" name={<Name of={name} />} site={<Name of={site} />} />{" "}
                <Name of={movedTo} className="mono" />
            </span>
            {userId !== client.session.userId && (
                <Button size="small" onClick={() => void follow().catch(showError)}>
                    {t("sites.followMove")}
                </Button>
            )}
        </div>
    );
}
