/** The part of the account's settings that starts a move between sites, and shows its progress. */
import { useState, type FormEvent } from "react";
import { importCopiedBackup } from "../../client/encryption/copiedBackup.ts";
import { serverNow } from "../../client/serverTime.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { useStore } from "../../design/useStore.ts";
import type { Arrival, Departure } from "../../model/moves.ts";
import { longDate } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { MoveAwayDialog, TakeOverDialog } from "./dialogs.tsx";
import { useMoves } from "./useMoves.ts";
import "./move.css";

export default function MoveSection() {
    const t = useTranslation();
    const status = useStore(useMoves());
    const [dialog, setDialog] = useState<"away" | "here" | null>(null);
    if (!status || !(status.allowed || status.departure || status.arrival)) return null;
    const { allowed, departure, arrival } = status;
    const canStart = allowed && !departure && arrival?.stage !== "copying";
    return (
        <section className="stack move">
            <h3>{t("move.title")}</h3>
            {arrival && <ArrivalProgress arrival={arrival} />}
            {departure && <DepartureProgress departure={departure} />}
            {canStart && (
                <>
                    {arrival?.stage !== "done" && <p>{t("move.text")}</p>}
                    <div className="row wrap">
                        <Button onClick={() => setDialog("away")}>{t("move.away")}</Button>
                        <Button onClick={() => setDialog("here")}>{t("move.here")}</Button>
                    </div>
                </>
            )}
            {dialog === "away" && <MoveAwayDialog onClose={() => setDialog(null)} />}
            {dialog === "here" && <TakeOverDialog onClose={() => setDialog(null)} />}
        </section>
    );
}

function DepartureProgress({ departure: { to, url, stage, until } }: { departure: Departure }) {
    const t = useTranslation();
    const moves = useMoves();
    const action = useAsyncAction();
    const values = { to, from: useClient().session.userId, date: longDate(until, serverNow(), useLanguage()) };
    const hasMoved = stage !== "offered" && stage !== "copying";
    return (
        <>
            <p role="status">
                {t(hasMoved ? "move.moved" : stage === "offered" ? "move.offered" : "move.copyingAway", values)}
            </p>
            <div className="row wrap">
                {url && (
                    <a className="btn pri" href={`${url}/settings/account`} target="_blank" rel="noreferrer">
                        {t("move.openNew")}
                    </a>
                )}
                <Button disabled={action.busy} onClick={() => void action.run(() => moves.cancel("departure"))}>
                    {t(hasMoved ? "move.keep" : "move.cancel")}
                </Button>
            </div>
            <ErrorLine error={action.error} />
        </>
    );
}

function ArrivalProgress({ arrival }: { arrival: Arrival }) {
    const t = useTranslation();
    const moves = useMoves();
    const action = useAsyncAction();
    const { from, stage, rooms_joined: joined, rooms_failed: failed } = arrival;
    return (
        <>
            <p role="status">
                {t(stage === "done" ? "move.done" : stage === "failed" ? "move.failed" : "move.copyingHere", { from })}{" "}
                {joined > 0 && t("move.joined", { count: joined })}{" "}
                {failed > 0 && t("move.notJoined", { count: failed })}
            </p>
            {stage === "copying" && (
                <div>
                    <Button disabled={action.busy} onClick={() => void action.run(() => moves.cancel("arrival"))}>
                        {t("move.cancel")}
                    </Button>
                </div>
            )}
            <ErrorLine error={action.error} />
            {stage === "done" && arrival.keys > 0 && <UnlockForm />}
        </>
    );
}

function UnlockForm() {
    const t = useTranslation();
    const { sdk } = useClient();
    const action = useAsyncAction();
    const [text, setText] = useState("");
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (await action.run(() => importCopiedBackup(sdk, text), t("move.unlocked"))) setText("");
    };
    return (
        <form className="form" onSubmit={(event) => void submit(event)}>
            <Field
                label={t("move.oldKey")}
                hint={t("move.oldKeyHint")}
                name="old-recovery"
                className="in mono"
                autoComplete="off"
                autoCapitalize="none"
                spellCheck={false}
                value={text}
                onChange={(event) => setText(event.target.value)}
                error={action.error && t(action.error)}
            />
            <div className="row wrap">
                <Button variant="primary" type="submit" busy={action.busy} disabled={action.busy || text.trim() === ""}>
                    {t("move.unlock")}
                </Button>
                <span role="status">{action.done}</span>
            </div>
        </form>
    );
}
