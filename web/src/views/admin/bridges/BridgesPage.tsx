/** Bridges and other application services: whether they receive messages, and what waits for them. */
import { Plus } from "lucide-react";
import { useState } from "react";
import { BridgesApi, type Bridge, type BridgeFailure } from "../../../client/appservices/api.ts";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { Button } from "../../../design/Button.tsx";
import { EmptyState } from "../../../design/Empty.tsx";
import { useClient } from "../../ClientContext.ts";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { Table } from "../parts/Table.tsx";
import { AddBridgeDialog } from "./AddBridgeDialog.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import "./bridges.css";

const REFRESH_MS = 5000;

export function BridgesPage() {
    const t = useTranslation();
    const language = useLanguage();
    const api = new BridgesApi(useClient());
    const { value: bridges, failure, load } = useServerData(adminApiOf, ["bridges"], () => api.list(), REFRESH_MS);
    const [adding, setAdding] = useState(false);
    const [open, setOpen] = useState<string | null>(null);
    const columns = [
        {
            head: t("adminBridges.bridge"),
            cell: (bridge: Bridge) => (
                <span className="row who">
                    <span className="grow">
                        <b>{bridge.name}</b>
                        <bdi className="dim sub">{bridge.url ?? bridge.id}</bdi>
                    </span>
                </span>
            ),
        },
        { head: t("adminBridges.state"), cell: (bridge: Bridge) => <StateTag bridge={bridge} /> },
        {
            head: t("adminBridges.lastContact"),
            named: true,
            cell: ({ delivery }: Bridge) =>
                delivery?.last_contact_ms ? formatDateTime(delivery.last_contact_ms, language, true) : null,
        },
        {
            head: t("adminBridges.waiting"),
            named: true,
            figure: true,
            cell: ({ delivery, paused }: Bridge) =>
                delivery &&
                formatCount(delivery.waiting_events, language) +
                    (delivery.more_may_wait && (paused || delivery.waiting_events > 0) ? "+" : ""),
        },
    ];
    return (
        <Page
            title={t("admin.bridges")}
            state={t("adminBridges.about")}
            step={
                <Button variant="primary" onClick={() => setAdding(true)}>
                    <Plus className="i" aria-hidden="true" />
                    {t("adminBridges.add")}
                </Button>
            }
        >
            {failure && <ErrorLine error={errorMessage(failure)} />}
            {!bridges && !failure && <Skeleton />}
            {bridges?.length === 0 && (
                <EmptyState title={t("adminBridges.none")}>{t("adminBridges.noneText")}</EmptyState>
            )}
            {bridges && bridges.length > 0 && (
                <Table
                    label={t("admin.bridges")}
                    rows={bridges}
                    columns={columns}
                    keyOf={(bridge) => bridge.id}
                    open={open}
                    onOpen={(bridge) => setOpen(bridge.id === open ? null : bridge.id)}
                    below={(bridge) => <Details api={api} bridge={bridge} onChange={() => void load()} />}
                />
            )}
            {adding && <AddBridgeDialog api={api} onDone={() => void load()} onClose={() => setAdding(false)} />}
        </Page>
    );
}

function StateTag({ bridge: { paused, url, delivery } }: { bridge: Bridge }) {
    const t = useTranslation();
    if (paused) return <span className="tag offline">{t("adminBridges.paused")}</span>;
    if (url === null) return <span className="tag">{t("adminBridges.onlySends")}</span>;
    if (!delivery) return <span className="tag offline">{t("adminBridges.unknown")}</span>;
    if (delivery.failure) return <span className="tag urgent">{t("adminBridges.failing")}</span>;
    if (!delivery.last_contact_ms) return <span className="tag">{t("adminBridges.noContact")}</span>;
    return <span className="tag ok">{t("adminBridges.connected")}</span>;
}

function FailureText({ failure }: { failure: BridgeFailure }) {
    const t = useTranslation();
    if (failure.kind === "unreachable") return <ErrorText text={t("adminBridges.unreachable")} />;
    if (failure.kind === "timeout") return <ErrorText text={t("adminBridges.timeout")} />;
    if (failure.status === 401 || failure.status === 403) return <ErrorText text={t("adminBridges.wrongToken")} />;
    return <ErrorText text={t("adminBridges.badStatus", { status: String(failure.status) })} />;
}

function Details({ api, bridge, onChange }: { api: BridgesApi; bridge: Bridge; onChange: () => void }) {
    const t = useTranslation();
    const action = useAsyncAction({ toast: true });
    const [tested, setTested] = useState<BridgeFailure | "ok" | null>(null);
    const [asking, setAsking] = useState<"pause" | "discard" | "remove" | null>(null);
    const test = async (): Promise<void> => {
        setTested(null);
        setTested((await api.ping(bridge.id)) ?? "ok");
    };
    const resume = (): void =>
        void action.run(() => api.setPaused(bridge.id, false), t("adminBridges.resumed")).then(onChange);
    const failure = tested ?? bridge.delivery?.failure;
    const { id, name } = bridge;
    const confirmation = { asksReason: false, onDone: onChange, onClose: () => setAsking(null) };
    return (
        <div className="stack bridge-details">
            <p>
                {t("adminBridges.accounts")} <bdi className="mono">{[bridge.sender, ...bridge.users].join(", ")}</bdi>
            </p>
            {bridge.from_file && <p className="muted">{t("adminBridges.fromFile")}</p>}
            {failure === "ok" ? (
                <p role="status">{t("adminBridges.responds")}</p>
            ) : (
                failure && <FailureText failure={failure} />
            )}
            <ErrorLine error={action.error} />
            <div className="row wrap">
                {bridge.url && (
                    <Button size="small" busy={action.busy} onClick={() => void action.run(test)}>
                        {t("adminBridges.test")}
                    </Button>
                )}
                <Button size="small" onClick={bridge.paused ? resume : () => setAsking("pause")}>
                    {t(bridge.paused ? "adminBridges.resume" : "adminBridges.pause")}
                </Button>
                {(bridge.paused || bridge.delivery?.failure) && bridge.url && (
                    <Button size="small" onClick={() => setAsking("discard")}>
                        {t("adminBridges.discard")}
                    </Button>
                )}
                {bridge.removable && (
                    <Button size="small" onClick={() => setAsking("remove")}>
                        {t("adminBridges.remove")}
                    </Button>
                )}
            </div>
            {asking === "pause" && (
                <ActionDialog
                    {...confirmation}
                    title={t("adminBridges.pauseTitle", { name })}
                    effect={t("adminBridges.pauseText")}
                    confirmLabel={t("adminBridges.pause")}
                    doneMessage={t("adminBridges.pauseDone")}
                    run={() => api.setPaused(id, true)}
                />
            )}
            {asking === "discard" && (
                <ActionDialog
                    {...confirmation}
                    irreversible
                    title={t("adminBridges.discardTitle", { name })}
                    effect={t("adminBridges.discardText")}
                    confirmLabel={t("adminBridges.discard")}
                    doneMessage={t("adminBridges.discardDone")}
                    run={() => api.discardBacklog(id)}
                />
            )}
            {asking === "remove" && (
                <ActionDialog
                    {...confirmation}
                    irreversible
                    title={t("adminBridges.removeTitle", { name })}
                    effect={t("adminBridges.removeText")}
                    confirmLabel={t("adminBridges.remove")}
                    doneMessage={t("adminBridges.removeDone")}
                    run={() => api.remove(id)}
                />
            )}
        </div>
    );
}
