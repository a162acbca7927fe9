/** What signing out would delete. */
import type { AlphornClient } from "../../client/client.ts";
import { joinedLines } from "../../model/plainText.ts";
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
    const deletions = unsent.filter(({ isDeletion }) => isDeletion);
    const others = unsent.filter(({ isDeletion }) => !isDeletion);
    return (
        <>
            {deletions.length > 0 && (
                <p className="notice urgent" role="alert">
                    {t("composer.unsentDeletions", { count: deletions.length })}
                </p>
            )}
            {others.length > 0 && (
                <p className="notice urgent" role="alert">
                    {t("security.unsent", { number: others.length })}
                </p>
            )}
            {[...deletions, ...others].slice(0, SHOWN_MAX).map(({ key, text, isOnItsWay, isDeletion }, index) => (
                <p key={index} className="ell">
                    <Name of={rooms.find(key.split(" ")[0]!)?.name ?? ""} className="b" />{" "}
                    {isOnItsWay && <span className="tag">{t("timeline.sending")}</span>}{" "}
                    <bdi>{isDeletion ? t("composer.deletion") : joinedLines(text, 100)}</bdi>
                </p>
            ))}
        </>
    );
}
