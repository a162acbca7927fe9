/** Says in an open chat that a member has reset their keys. */
import { ShieldAlert } from "lucide-react";
import { useEffect, useState } from "react";
import { watchChangedIdentities, type ChangedMember } from "../../client/encryption/changedIdentities.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { router } from "../router.ts";
import { showError } from "../showError.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";

export function ChangedKeys() {
    const route = useStore(router);
    const { synced, keyring } = useClient();
    const isSynced = useStore(synced);
    // A question about passing on keys says it already.
    const isAsking = useStore(keyring.requests.questions).length > 0;
    const roomId = route.page === "chats" && route.room;
    return isSynced && !isAsking && roomId && <InRoom key={roomId} roomId={roomId} />;
}

function InRoom({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const { sdk, trust } = useClient();
    const [members, setMembers] = useState<readonly ChangedMember[]>([]);
    useEffect(() => watchChangedIdentities(sdk, roomId, (one) => setMembers((all) => [...all, one])), [sdk, roomId]);

    const [first] = members;
    if (!first) return null;

    const accept = async (): Promise<void> => {
        await trust.acceptKeys(first.userId);
        setMembers((all) => all.filter(({ userId }) => userId !== first.userId));
    };

    return (
        <section className="bar calm" aria-label={t("security.keysOfPerson")}>
            <ShieldAlert className="i" aria-hidden="true" />
            <span className="grow">
                <Trans of="security.memberChanged" name={<Name of={first.name} className="b" />} />
            </span>
            <Button onClick={() => void accept().catch(showError)}>{t("security.understood")}</Button>
        </section>
    );
}
