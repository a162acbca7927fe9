/** Says that a bridge carries the messages of this room to another network. */
import { Cable } from "lucide-react";
import { useEffect, useState } from "react";
import { BridgesApi } from "../../client/appservices/api.ts";
import { useClient } from "../ClientContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { logged } from "../../model/failureLog.ts";

/** The server is asked again when the number of members changes, because a bridge enters a room as a member. */
export default function BridgeNotice({ roomId, members }: { roomId: string; members: number }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const [names, setNames] = useState<string[]>([]);
    useEffect(() => {
        let isCurrent = true;
        let timer: ReturnType<typeof setTimeout> | undefined;
        const load = async (): Promise<void> => {
            const found = await new BridgesApi(client).namesIn(roomId).catch(logged("BridgeNotice", null));
            if (!isCurrent) return;
            if (found) setNames(found);
            else timer = setTimeout(() => void load(), 30_000);
        };
        timer = setTimeout(() => void load(), 200);
        return () => {
            isCurrent = false;
            clearTimeout(timer);
        };
    }, [client, roomId, members]);
    if (names.length === 0) return null;
    return (
        <p className="row sm bridged" role="note">
            <Cable className="i s" aria-hidden="true" />
            <span className="grow">{t("timeline.bridged", { name: new Intl.ListFormat(language).format(names) })}</span>
        </p>
    );
}
