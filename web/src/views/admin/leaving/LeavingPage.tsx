/** The flow for somebody who leaves or moves: what they hold, who takes it over, and what happens to their account. */
import { useRef, useState } from "react";
import { adminApiOf } from "../../../client/admin/admin.ts";
import {
    decisionsOf,
    UNOWNED,
    type AccountAction,
    type LeavingPlan,
    type Outcome,
    type Preview,
} from "../../../client/holdings/leavingPlan.ts";
import { Button } from "../../../design/Button.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useClient } from "../../ClientContext.ts";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { HoldingList } from "./HoldingList.tsx";
import { roleNames } from "./holdingLabels.ts";
import { countActions, LeavingResult } from "./LeavingResult.tsx";
import { SuccessorChoice } from "./SuccessorChoice.tsx";
import "./leaving.css";

const ACCOUNT_TEXTS: Record<AccountAction, [label: TranslationKey, hint: TranslationKey]> = {
    keep: ["adminLeaving.keep", "adminLeaving.keepHint"],
    lock: ["adminLeaving.lock", "adminLeaving.lockHint"],
    remove: ["adminPeople.close", "adminLeaving.removeHint"],
};

/** `item` is a user id, or `UNOWNED`. */
export function LeavingPage({ item }: { item: string }) {
    const t = useTranslation();
    const top = useRef<HTMLDivElement>(null);
    const [outcomes, setOutcomes] = useState<Outcome[] | null>(null);
    const { value, error, at, load } = useServerData(adminApiOf, ["leaver", item], (admin) =>
        item === UNOWNED
            ? admin.call("get", "/holdings/unowned")
            : admin.call("get", "/holdings/people/{user_id}", { path: { user_id: item } }),
    );
    const finish = async (result: Outcome[]): Promise<void> => {
        await load();
        setOutcomes(result);
        top.current?.scrollIntoView();
    };

    const title = value ? t("adminLeaving.title", { name: value.person.name }) : t("adminLeaving.open");
    return (
        <Page
            title={item === UNOWNED ? t("adminLeaving.unowned") : title}
            state={t(item === UNOWNED ? "adminLeaving.unownedText" : "adminLeaving.about")}
        >
            <div ref={top} className="leaving">
                <ErrorLine error={error} />
                {!value && !error && <Skeleton />}
                {outcomes && <LeavingResult outcomes={outcomes} />}
                {value && <LeavingForm key={at} preview={value} isRepetition={outcomes !== null} onDone={finish} />}
            </div>
        </Page>
    );
}

interface FormProps {
    preview: Preview;
    isRepetition: boolean;
    onDone: (outcomes: Outcome[]) => Promise<void>;
}

function LeavingForm({ preview, isRepetition, onDone }: FormProps) {
    const t = useTranslation();
    const { person, state, roles, holdings } = preview;
    const isOwn = person.user_id === useClient().session.userId;
    const hasAccount = person.user_id !== "" && state !== "removed" && !isOwn;
    const [plan, setPlan] = useState<LeavingPlan>({
        account: hasAccount && (state === "locked" || !isRepetition) ? "lock" : "keep",
        successor: null,
        choices: {},
    });
    const [isConfirming, setConfirming] = useState(false);

    const accountActions: AccountAction[] = state === "locked" ? ["lock", "remove"] : ["keep", "lock", "remove"];
    const changesAccount = plan.account === "remove" || (plan.account === "lock" && state !== "locked");
    const hasEffect = changesAccount || decisionsOf(plan, preview).some(({ action }) => action !== "later");
    return (
        <>
            {hasAccount && (
                <section className="leaving-section" role="radiogroup" aria-label={t("adminLeaving.account")}>
                    <h2>{t("adminLeaving.account")}</h2>
                    {accountActions.map((account) => (
                        <label key={account} className="row check">
                            <input
                                type="radio"
                                name="account"
                                value={account}
                                checked={plan.account === account}
                                onChange={() => setPlan({ ...plan, account })}
                            />
                            <span>
                                {t(
                                    account === "lock" && state === "locked"
                                        ? "adminLeaving.stayLocked"
                                        : ACCOUNT_TEXTS[account][0],
                                )}
                                {(account !== "lock" || state !== "locked") && (
                                    <span className="hint">{t(ACCOUNT_TEXTS[account][1])}</span>
                                )}
                            </span>
                        </label>
                    ))}
                    {roles.length > 0 && (
                        <p className="sm muted adm-about">{t("adminLeaving.roles", { roles: roleNames(roles, t) })}</p>
                    )}
                </section>
            )}
            {holdings.some(({ actions }) => actions.includes("hand_over")) && (
                <SuccessorChoice
                    leaver={person.user_id}
                    successor={plan.successor}
                    onChoose={(successor) => setPlan({ ...plan, successor })}
                />
            )}
            {holdings.map((things) => (
                <HoldingList
                    key={things.kind}
                    things={things}
                    plan={plan}
                    onChoose={(key, choice) => setPlan({ ...plan, choices: { ...plan.choices, [key]: choice } })}
                />
            ))}
            {holdings.length === 0 && <p className="notice">{t("adminLeaving.nothing")}</p>}
            {(hasAccount || holdings.length > 0) && (
                <div>
                    <Button variant="primary" disabled={!hasEffect} onClick={() => setConfirming(true)}>
                        {t("adminLeaving.continue")}
                    </Button>
                </div>
            )}
            {isConfirming && (
                <Confirmation preview={preview} plan={plan} onDone={onDone} onClose={() => setConfirming(false)} />
            )}
        </>
    );
}

interface ConfirmationProps extends Pick<FormProps, "preview" | "onDone"> {
    plan: LeavingPlan;
    onClose: () => void;
}

function Confirmation({ preview, plan, onDone, onClose }: ConfirmationProps) {
    const t = useTranslation();
    const admin = useAdminApi();
    const { user_id, name } = preview.person;
    const decisions = decisionsOf(plan, preview);
    const counts = countActions(decisions);
    const run = async (reason: string | null): Promise<void> => {
        const body = { account: plan.account, successor: plan.successor?.user_id, decisions, reason };
        const { outcomes } =
            user_id === ""
                ? await admin.call("post", "/holdings/unowned/decisions", { body })
                : await admin.call("post", "/holdings/people/{user_id}/leave", { path: { user_id }, body });
        await onDone(outcomes);
    };

    const titles: Record<AccountAction, TranslationKey> = {
        keep: "adminLeaving.confirmTitle",
        lock: preview.state === "locked" ? "adminLeaving.confirmTitle" : "adminPeople.lockTitle",
        remove: "adminPeople.closeTitle",
    };
    return (
        <ActionDialog
            title={t(titles[plan.account], { name })}
            effect={t("adminLeaving.plannedCounts", counts)}
            confirmLabel={t("adminLeaving.carryOut")}
            irreversible={plan.account === "remove" || counts.end > 0}
            doneMessage={t("adminLeaving.recorded")}
            run={run}
            onClose={onClose}
        >
            {plan.account === "remove" && <p>{t("adminPeople.closeText")}</p>}
        </ActionDialog>
    );
}
