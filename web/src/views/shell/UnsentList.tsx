/** What signing out would delete. */
import type { AlphornClient } from "../../client/client.ts";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";

const SHOWN_MAX = 8;

export function useUnsent(): ReturnType<AlphornClient["unsent"]> {
    const client = useClient();
    useStore(client.outbox);
    useStore(client.drafts.leaving);
    useStore(client.unsentActions);
    return client.unsent();
}

export function UnsentList() {
    const t = useTranslation();
    const { rooms } = useClient();
    const unsent = useUnsent();
    return (
        <>
            <p className="notice urgent" role="alert">
                {t("security.unsent", { number: unsent.length })}
            </p>
            {unsent.slice(0, SHOWN_MAX).map(({ key, text, isOnItsWay }, index) => (
                <p key={index} className="ell">
                    <Name of={rooms.find(key.split(" ")[0]!)?.name ?? ""} className="b" />{" "}
                    {isOnItsWay && <span className="tag">{t("timeline.sending")}</span>} <bdi>{text.slice(0, 100)}</bdi>
                </p>
            ))}
        </>
    );
}
