/** Which rooms of a hold can never be opened, and the way to a case for the others. */
import { useState } from "react";
import { complianceRoles } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { RequestDialog } from "./caseDialogs.tsx";
import { useRecords } from "./useRecords.ts";

/** `count` is the number of its rooms, which grows when its people join further ones. */
export function HeldRooms({ id, count }: { id: string; count: number }) {
    const t = useTranslation();
    const api = useRecords();
    const isReviewer = useStore(complianceRoles)?.reviewer;
    const [isRequesting, setRequesting] = useState(false);
    const { value, error } = useServerData(wholeClient, ["held rooms", id, count], () => api.heldRooms(id));
    if (!value) return <ErrorLine error={error} />;
    const { archived, unreadable, has_more } = value;
    return (
        <>
            {unreadable.length > 0 && (
                <details className="al-note urgent" open={unreadable.length <= 5}>
                    <summary>{t("records.unreadableRooms", { number: unreadable.length })}</summary>
                    {unreadable.map(({ room_id, name }) => (
                        <p key={room_id}>
                            <Name of={name || room_id} />
                        </p>
                    ))}
                </details>
            )}
            {has_more && <p className="al-note urgent">{t("records.moreHeldRooms")}</p>}
            {archived.length > 0 && (
                <div className="row wrap sm">
                    <p>{t("records.archivedRooms", { number: archived.length })}</p>
                    {isReviewer ? (
                        <Button size="small" onClick={() => setRequesting(true)}>
                            {t("records.caseRequest")}
                        </Button>
                    ) : (
                        <p className="muted">{t("records.askReviewer")}</p>
                    )}
                </div>
            )}
            {isRequesting && <RequestDialog initial={archived} onClose={() => setRequesting(false)} />}
        </>
    );
}
