/**
 * Asks a member for the keys of messages from before their room was archived. It never sends them by itself, because the
 * server alone decides which rooms are archived, and would otherwise get the history of any room.
 */
import { useEffect, useState } from "react";
import { fetchEarlierMessages, hasAnswered, passOnKeys, recordAnswer } from "../../client/archive/earlier.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { logged } from "../../model/failureLog.ts";

/** How often the client asks while the server is still counting. */
const POLL_MS = 5_000;

interface Props {
    roomId: string;
    /** Changes when the archive joins. */
    members: number;
    /** The archive's account. */
    archive: string;
    officers: number;
}

export function EarlierKeys({ roomId, members, archive, officers }: Props) {
    const t = useTranslation();
    const { sdk } = useClient();
    const [missing, setMissing] = useState(0);
    const [isOpen, setOpen] = useState(false);
    const action = useAsyncAction();
    useEffect(() => {
        if (members === 0 || hasAnswered(sdk, roomId)) return;
        let current = true;
        let timer: ReturnType<typeof setTimeout> | undefined;
        const load = async (): Promise<void> => {
            const found = await fetchEarlierMessages(sdk, roomId).catch(logged("EarlierKeys", null));
            if (!current || !found) return;
            setMissing(found.is_asked ? found.earlier.missing : 0);
            if (!found.earlier.is_counted) timer = setTimeout(load, POLL_MS);
        };
        void load();
        return () => {
            current = false;
            clearTimeout(timer);
        };
    }, [sdk, roomId, members]);
    const answer = (agrees: boolean) =>
        action.run(async () => {
            if (agrees && !(await passOnKeys(sdk, roomId, archive))) return action.fail("records.earlierUnverified");
            await recordAnswer(sdk, roomId);
            if (agrees) toasts.show({ title: t("records.earlierPassedOn") });
            setOpen(false);
            setMissing(0);
        });
    if (missing === 0) return null;
    return (
        <div className="row sm bridged" role="status">
            <span className="grow">{t("records.earlierLackKey", { count: missing })}</span>
            <Button size="small" onClick={() => setOpen(true)}>
                {t("records.earlierReview")}
            </Button>
            {isOpen && (
                <Dialog
                    title={t("records.earlierQuestion")}
                    closeLabel={t("shell.close")}
                    onClose={() => setOpen(false)}
                    footer={
                        <>
                            <Button disabled={action.busy} onClick={() => void answer(false)}>
                                {t("records.earlierDecline")}
                            </Button>
                            <Button
                                variant="primary"
                                busy={action.busy}
                                disabled={action.busy}
                                onClick={() => void answer(true)}
                            >
                                {t("records.earlierPassOn")}
                            </Button>
                        </>
                    }
                >
                    <div className="stack">
                        <p>{t("records.earlierExplanation", { officers })}</p>
                        <p className="muted">{t("records.earlierConsequence")}</p>
                        <ErrorLine error={action.error} />
                    </div>
                </Dialog>
            )}
        </div>
    );
}
