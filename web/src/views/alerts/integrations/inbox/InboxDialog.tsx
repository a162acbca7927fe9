/** What a source has sent, including what was refused. From here, people teach it. */
import { useState } from "react";
import type { Schemas } from "../../../../client/alerts/api.ts";
import { Button } from "../../../../design/Button.tsx";
import { Dialog } from "../../../../design/Dialog.tsx";
import { dateAndTime } from "../../../../model/time.ts";
import { alertsApiOf } from "../../../data/useAlerts.ts";
import { useServerData } from "../../../data/useServerData.ts";
import { ErrorLine } from "../../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../../useTranslation.ts";
import { MessageCard } from "./MessageCard.tsx";
import { RuleList } from "./RuleList.tsx";
import { TeachDialog } from "./TeachDialog.tsx";

const REFRESH_MS = 5_000;

export function InboxDialog({ source, name, onClose }: { source: string; name: string; onClose: () => void }) {
    const t = useTranslation();
    const { value: inbox, error } = useServerData(
        alertsApiOf,
        ["source inbox", source],
        (api) => api.sourceInbox(source),
        REFRESH_MS,
    );
    const [example, setExample] = useState<Schemas["SourceInboxEntry"] | null>(null);
    const entries = inbox && [...inbox.messages, ...inbox.refused].sort((one, other) => other.at - one.at);

    return (
        <Dialog wide title={t("sources.inboxOf", { name })} closeLabel={t("shell.close")} onClose={onClose}>
            <p className="hint">{t(inbox?.awaits_upgrade ? "sources.awaitsUpgrade" : "sources.inboxHint")}</p>
            <ErrorLine error={error} />
            {inbox && <RuleList source={source} inbox={inbox} />}
            {entries?.length === 0 && <p className="muted">{t("sources.inboxEmpty")}</p>}
            {entries?.map((entry) =>
                "message" in entry ? (
                    <MessageCard key={entry.id} entry={entry}>
                        {inbox?.can_teach && entry.message.state !== "recovery" && (
                            <Button size="small" onClick={() => setExample(entry)}>
                                {t("sources.teach")}
                            </Button>
                        )}
                    </MessageCard>
                ) : (
                    <RefusalCard key={`${entry.at} ${entry.reason}`} {...entry} />
                ),
            )}
            {inbox && example && (
                <TeachDialog
                    source={source}
                    entry={example}
                    messages={inbox.messages}
                    onClose={() => setExample(null)}
                />
            )}
        </Dialog>
    );
}

function RefusalCard({ at, reason }: Schemas["RefusedRequest"]) {
    const t = useTranslation();

    return (
        <article className="al-note critical sm">
            <p>
                <b>{t("sources.outcomeRefused")}</b> · <span lang="en">{reason}</span>
            </p>
            <p>{dateAndTime(at, useLanguage())}</p>
        </article>
    );
}
