/** Warns the author of an encrypted message about members who will not be able to read it. */
import { UserRoundX } from "lucide-react";
import { useEffect, useState } from "react";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";

export default function MissingDevicesHint({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const client = useClient();
    const [users, setUsers] = useState<readonly string[]>([]);
    useEffect(() => client.trust.watchMembersWithoutDevices(roomId, setUsers), [client, roomId]);
    const [first] = users;
    if (!first) return null;
    return (
        <p className="missing-devices sm muted" role="status">
            <UserRoundX className="i s" aria-hidden="true" />
            {users.length === 1
                ? t("composer.noDevice", { name: client.messages.nameOf(roomId, first) })
                : t("composer.noDevices", { people: users.length })}
        </p>
    );
}
