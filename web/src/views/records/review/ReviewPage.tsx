/** The review queue: messages of supervised rooms that the archiver has selected. */
import { useMemo, useState } from "react";
import { ReviewQueue, type Outcome, type QueuePage } from "../../../client/archive/review.ts";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { EmptyState } from "../../../design/Empty.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import { Page } from "../../parts/Page.tsx";
import { useLatest, alertsApiOf } from "../../data/useAlerts.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { REFRESH_MS } from "../useRecords.ts";
import { ItemCard } from "./ItemCard.tsx";
import { SupervisionFacts } from "./SupervisionFacts.tsx";
import { useServerData } from "../../data/useServerData.ts";
import "./review.css";

type Tab = Outcome | "open";

export default function ReviewPage() {
    const t = useTranslation();
    const { sdk } = useClient();
    const queue = useMemo(() => new ReviewQueue(sdk), [sdk]);
    const [{ tab, from }, show] = useState<{ tab: Tab; from?: number }>({ tab: "open" });
    const [showsKey, setShowsKey] = useState(false);
    const load = () => queue.list(tab === "open" ? null : tab, from);
    const { value, error } = useServerData(alertsApiOf, ["review", tab, from], load, REFRESH_MS);
    const latest = useLatest(value);
    const tabs: { value: Tab; label: string }[] = [
        { value: "open", label: t("review.open") },
        { value: "escalated", label: t("review.escalated") },
        { value: "cleared", label: t("review.cleared") },
    ];
    return (
        <Page
            back="records"
            title={t("review.title")}
            actions={latest?.ownKey && <Button onClick={() => setShowsKey(true)}>{t("review.myKey")}</Button>}
        >
            <p className="muted al-narrow">{t("review.hint")}</p>
            <ErrorLine error={error} />
            {latest && <KeyWarning page={latest} />}
            {latest && !latest.supervision && <EmptyState title={t("review.none")}>{t("review.noneHint")}</EmptyState>}
            {latest?.supervision && (
                <>
                    <SupervisionFacts status={latest.supervision} />
                    <div className="al-narrow">
                        <Segmented
                            label={t("review.title")}
                            value={tab}
                            options={tabs}
                            onChange={(tab) => show({ tab })}
                        />
                    </div>
                    {value?.items.length === 0 && (
                        <EmptyState title={t(tab === "open" && !from ? "review.nothingOpen" : "review.nothing")} />
                    )}
                    {value?.items.map((item) => (
                        <ItemCard key={item.item_id} queue={queue} item={item} />
                    ))}
                    <div className="row wrap">
                        {from && <Button onClick={() => show({ tab })}>{t("review.firstPage")}</Button>}
                        {value?.next && (
                            <Button onClick={() => show({ tab, from: value.next ?? undefined })}>
                                {t("review.nextPage")}
                            </Button>
                        )}
                    </div>
                </>
            )}
            {showsKey && latest?.ownKey && <KeyDialog ownKey={latest.ownKey} onClose={() => setShowsKey(false)} />}
        </Page>
    );
}

function KeyWarning({ page: { supervision, ownKey } }: { page: QueuePage }) {
    const t = useTranslation();
    const { userId } = useClient().session;
    const isListed = supervision?.reviewers.some(({ user_id, key }) => user_id === userId && key === ownKey);
    if (ownKey && (isListed || !supervision)) return null;
    return <p className="al-note info al-narrow">{t(ownKey ? "review.notListed" : "review.notVerified")}</p>;
}

function KeyDialog({ ownKey, onClose }: { ownKey: string; onClose: () => void }) {
    const t = useTranslation();
    const { userId } = useClient().session;
    return (
        <Dialog title={t("review.myKey")} closeLabel={t("shell.close")} onClose={onClose}>
            <p>{t("review.myKeyHint")}</p>
            <p className="rv-text mono sm">{`"${userId}" = "${ownKey}"`}</p>
        </Dialog>
    );
}
