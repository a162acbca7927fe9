/** Says what a rule has found, what the user can do, and what records managers will see. */
import { useEffect, useId, useState, type FormEvent } from "react";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { type Finding, revealsMatch, type RuleAction, type RuleSet } from "../../model/contentRules.ts";
import { cleanName } from "../../model/names.ts";
import { useClient } from "../ClientContext.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import { FINDING_TEXTS } from "./findingTexts.ts";
import type { Outgoing } from "./outgoing.ts";
import "./contentChecks.css";

export interface Question {
    id: string;
    set: RuleSet;
    /** The strictest first. */
    findings: readonly Finding[];
    outgoing: Outgoing;
    /** Null: do not send. */
    answer(reason: string | null): void;
}

const REASON_CHARS_MAX = 300;

const TEXTS: Record<RuleAction, { title: TranslationKey; record: TranslationKey }> = {
    warn: { title: "contentChecks.warnTitle", record: "contentChecks.warnRecord" },
    ask_reason: { title: "contentChecks.askTitle", record: "contentChecks.askRecord" },
    block: { title: "contentChecks.blockTitle", record: "contentChecks.blockRecord" },
};

/** Escape must not also close a dialog below, such as that of a poll. */
function useOwnEscape(close: () => void): void {
    useEffect(() => {
        const press = (event: KeyboardEvent): void => {
            if (event.key !== "Escape") return;
            event.stopPropagation();
            close();
        };
        addEventListener("keydown", press, true);
        return () => removeEventListener("keydown", press, true);
    }, [close]);
}

export function CheckDialog({ question }: { question: Question }) {
    const t = useTranslation();
    const form = useId();
    const { set, findings, answer } = question;
    const { action } = findings[0]!.rule;
    const [typed, setTyped] = useState("");
    const reason = typed.replace(/[\p{Cc}\p{Cs}\s]+/gu, " ").trim();
    const reveals = revealsMatch(set, findings, reason);
    const back = (): void => answer(null);
    useOwnEscape(back);
    const submit = (event: FormEvent): void => {
        event.preventDefault();
        if (reason !== "" && !reveals) answer(reason);
    };
    const footer = (
        <>
            {action === "warn" && <Button onClick={() => answer("")}>{t("contentChecks.sendAnyway")}</Button>}
            <Button variant={action === "ask_reason" ? "default" : "primary"} onClick={back}>
                {t("contentChecks.back")}
            </Button>
            {action === "ask_reason" && (
                <Button variant="primary" type="submit" form={form} disabled={reason === "" || reveals}>
                    {t("contentChecks.send")}
                </Button>
            )}
        </>
    );
    return (
        <Dialog title={t(TEXTS[action].title)} closeLabel={t("shell.close")} onClose={back} footer={footer}>
            <p>{t("contentChecks.notSent")}</p>
            <ul className="check-findings stack">
                {findings.map((finding) => (
                    <FindingItem key={finding.ruleId} finding={finding} question={question} />
                ))}
            </ul>
            {action === "ask_reason" && (
                <form id={form} onSubmit={submit}>
                    <Field
                        label={t("contentChecks.reason")}
                        hint={t("contentChecks.reasonHint")}
                        error={reveals ? t("contentChecks.reasonReveals") : null}
                        autoComplete="off"
                        maxLength={REASON_CHARS_MAX}
                        value={typed}
                        onChange={(event) => setTyped(event.target.value)}
                    />
                </form>
            )}
            <p className="sm muted">{t(TEXTS[action].record)}</p>
        </Dialog>
    );
}

function FindingItem({ finding: { rule, match, rooms }, question }: { finding: Finding; question: Question }) {
    const t = useTranslation();
    const client = useClient();
    const whyRoom = (roomId: string): TranslationKey | null => {
        const facts = question.set.rooms[roomId];
        if (!facts) return "contentChecks.unknownRoom";
        if (question.outgoing.isExternal && rule.only_with_outsiders) return "contentChecks.external";
        if (facts.has_outsiders && (rule.only_with_outsiders || !match)) return "contentChecks.outsiders";
        if (!match) return "contentChecks.lowerRoom";
        return question.outgoing.to.length > 1 ? "contentChecks.inRoom" : null;
    };
    return (
        <li className="info">
            <Name of={rule.name} className="b" />
            <p>
                {t(FINDING_TEXTS[rule.detector])} {match && <bdi className="mono b">{match.text}</bdi>}
            </p>
            {match?.file && (
                <p>
                    <Trans of="contentChecks.inFile" name={<Name of={cleanName(match.file, "file")} />} />
                </p>
            )}
            {rooms.map((roomId) => {
                const why = whyRoom(roomId);
                const name = client.rooms.find(roomId)?.name ?? roomId;
                return (
                    why && (
                        <p key={roomId}>
                            <Trans of={why} room={<Name of={name} />} />
                        </p>
                    )
                );
            })}
            {rule.advice && (
                <p dir="auto">
                    <span className="lines">{rule.advice}</span>
                </p>
            )}
        </li>
    );
}
