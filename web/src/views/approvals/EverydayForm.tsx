/** An approval without key officers: pick colleagues and send. */
import { useRef, useState, type ReactNode } from "react";
import { newDraft, type Draft } from "../../client/approvals/approvals.ts";
import { chatWith, partnerIn, publishedKeys } from "../../client/approvals/everyday.ts";
import { EVERYDAY_APPROVERS_MAX, encode, everydayPolicy, visibleText } from "../../client/approvals/statements.ts";
import { Button } from "../../design/Button.tsx";
import { formatRoute, type Route } from "../../model/route.ts";
import { useAlertAction } from "../data/useAlerts.ts";
import { useClient } from "../ClientContext.ts";
import { checkContent } from "../contentChecks/gate.ts";
import { ErrorText } from "../ErrorLine.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { PeopleField } from "./forms.tsx";
import { SigningObstacle } from "./parts.tsx";
import { useApprovals, useOwnKey } from "./useApprovals.ts";

interface EverydayFormProps {
    title: string;
    text: string;
    /** The chat in which the user started. */
    room?: string;
    /** The fields for title and text. */
    children: ReactNode;
}

export function EverydayForm({ title, text, room, children }: EverydayFormProps) {
    const t = useTranslation();
    const client = useClient();
    const approvals = useApprovals();
    const action = useAlertAction();
    const ownKey = useOwnKey();
    const me = client.session.userId;
    const [people, setPeople] = useState(() => partnerIn(client.sdk, room));
    const [withoutKey, setWithoutKey] = useState("");
    // Another attempt with the same entries makes no second request.
    const attempt = useRef<{ entries: string; draft: Draft }>(null);
    const prepare = async (key: string): Promise<Draft | null> => {
        const approvers = await publishedKeys(client.sdk, people);
        const missing = approvers.filter((one) => !one.key).map(({ user_id }) => user_id);
        setWithoutKey(missing.join(", "));
        if (missing.length > 0) return null;
        const roomId = await chatWith(client.sdk, people, t("shell.approvals"), room);
        if (!(await checkContent(client, { to: [roomId], texts: [title, text] }))) return null;
        const policy = encode(everydayPolicy({ user_id: me, key }, approvers));
        return newDraft(policy, roomId, visibleText(`${title}\n${text}`).trim());
    };
    const send = async (key: string): Promise<void> => {
        const entries = JSON.stringify([people, title, text]);
        const draft = attempt.current?.entries === entries ? attempt.current.draft : await prepare(key);
        if (!draft) return;
        attempt.current = { entries, draft };
        const route: Route = { page: "approvals", section: "request", item: draft.id };
        await approvals.ask(draft, t("approvals.footer", { link: location.origin + formatRoute(route) }));
        router.go(route, "replace");
    };
    return (
        <>
            <p>{t("approvals.everydayHint")}</p>
            <PeopleField
                add={t("approvals.addApprover")}
                people={people}
                withMe={false}
                onChange={(chosen) => setPeople(chosen.filter((id) => id !== me).slice(0, EVERYDAY_APPROVERS_MAX))}
            />
            {children}
            <p className="sm muted">
                {t("approvals.final")} {t("approvals.everydayBasis")}
            </p>
            {withoutKey && <ErrorText text={t("approvals.noKey", { people: withoutKey })} />}
            {action.error && <ErrorText text={action.error} />}
            <SigningObstacle ownKey={ownKey} />
            <div>
                <Button
                    variant="primary"
                    busy={action.busy}
                    disabled={action.busy || !ownKey || people.length === 0 || !visibleText(title).trim()}
                    onClick={() => ownKey && action.run(() => send(ownKey))}
                >
                    {t("approvals.signAndSend")}
                </Button>
            </div>
        </>
    );
}
