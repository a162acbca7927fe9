/** Requests to open a part of the archive, and the decisions about them. */
import { Fragment, useState } from "react";
import { visibleText } from "../../client/approvals/statements.ts";
import { requestOf, type Schemas } from "../../client/cases/cases.ts";
import { complianceRoles } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { dateAndTime } from "../../model/time.ts";
import { Page } from "../parts/Page.tsx";
import { ConfirmButton } from "../parts/controls.tsx";
import { Signer } from "../approvals/parts.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { BundleDialog, DecisionDialog, RequestDialog, ScopeFacts, TrustDialog, useCases } from "./caseDialogs.tsx";
import { REFRESH_MS } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

const STATE_LABELS: Record<Schemas["State"], TranslationKey> = {
    open: "records.caseOpen",
    approved: "records.caseApproved",
    declined: "records.caseRejected",
    withdrawn: "records.caseClosed",
    cancelled: "records.caseClosed",
    expired: "records.caseExpired",
};

export function CasesPage() {
    const t = useTranslation();
    const isReviewer = useStore(complianceRoles)?.reviewer;
    const [dialog, setDialog] = useState<"request" | "trust" | null>(null);
    const close = (): void => setDialog(null);
    return (
        <Page
            back="records"
            title={t("records.cases")}
            actions={
                <>
                    <Button onClick={() => setDialog("trust")}>{t("records.caseKeys")}</Button>
                    {isReviewer && <Button onClick={() => setDialog("request")}>{t("records.caseRequest")}</Button>}
                </>
            }
        >
            <p className="muted al-narrow">{t("records.casesHint")}</p>
            <CaseList />
            {dialog === "request" && <RequestDialog onClose={close} />}
            {dialog === "trust" && <TrustDialog onClose={close} />}
        </Page>
    );
}

function CaseList({ from }: { from?: number }) {
    const t = useTranslation();
    const api = useCases();
    const [showsOlder, setShowsOlder] = useState(false);
    const { value, error } = useServerData(alertsApiOf, ["cases", from], () => api.list(from), REFRESH_MS);
    return (
        <>
            <ErrorLine error={error} />
            {!from && value?.cases.length === 0 && <EmptyState title={t("records.noCases")} />}
            {value?.cases.map((status) => (
                <CaseCard key={status.case_id} status={status} />
            ))}
            {value?.next && showsOlder && <CaseList from={value.next} />}
            {value?.next && !showsOlder && (
                <div className="row">
                    <Button onClick={() => setShowsOlder(true)}>{t("records.olderCases")}</Button>
                </div>
            )}
        </>
    );
}

function CaseCard({ status }: { status: Schemas["Case"] }) {
    const t = useTranslation();
    const language = useLanguage();
    const api = useCases();
    const me = useClient().session.userId;
    const [dialog, setDialog] = useState<"approve" | "reject" | "bundle" | null>(null);
    const { case_id, state, decisions } = status;
    const request = requestOf(status);
    const isOwn = request.requester === me;
    const isMyTurn = state === "open" && !isOwn && decisions.every(({ user_id }) => user_id !== me);
    const isActive = state === "open" || state === "approved";
    const close = (): void => setDialog(null);
    return (
        <section className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">{t("records.caseNamed", { id: case_id })}</h2>
                <span className={state === "approved" ? "tag ok" : isMyTurn ? "tag info" : "tag"}>
                    {t(STATE_LABELS[state], { given: decisions.length })}
                </span>
            </div>
            <ScopeFacts request={request}>
                {decisions.map(({ user_id, approves, reason, signed_at }) => (
                    <Fragment key={user_id}>
                        <dt>{t(approves ? "records.caseApprovedBy" : "records.caseRejectedBy")}</dt>
                        <dd>
                            <Signer id={user_id} /> · {dateAndTime(signed_at, language)}
                            {reason && <p className="ap-text">{visibleText(reason)}</p>}
                        </dd>
                    </Fragment>
                ))}
            </ScopeFacts>
            {isActive && (
                <div className="row wrap">
                    {isMyTurn && (
                        <>
                            <Button size="small" variant="primary" onClick={() => setDialog("approve")}>
                                {t("records.caseApprove")}
                            </Button>
                            <Button size="small" onClick={() => setDialog("reject")}>
                                {t("records.reject")}
                            </Button>
                        </>
                    )}
                    {isOwn && state === "approved" && (
                        <Button size="small" variant="primary" onClick={() => setDialog("bundle")}>
                            {t("records.caseBundle")}
                        </Button>
                    )}
                    {!isMyTurn && (
                        <ConfirmButton label={t("records.caseClose")} submit={() => api.close(case_id)}>
                            <p>{t("records.caseCloseHint")}</p>
                        </ConfirmButton>
                    )}
                </div>
            )}
            {(dialog === "approve" || dialog === "reject") && (
                <DecisionDialog status={status} approves={dialog === "approve"} onClose={close} />
            )}
            {dialog === "bundle" && <BundleDialog id={case_id} onClose={close} />}
        </section>
    );
}
