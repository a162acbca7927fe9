/** Checks a message against the organisation's rules, and asks the user if one applies (docs/reference/content-rules.md). */
import { useEffect } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { contentChecksOf } from "../../client/compliance/contentChecks.ts";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { type Finding, findingsOf, matchesAnyRule, partOf, type RuleSet } from "../../model/contentRules.ts";
import { WritableStore } from "../../model/store.ts";
import { useClient } from "../ClientContext.ts";
import { CheckDialog, type Question } from "./CheckDialog.tsx";
import type { Outgoing } from "./outgoing.ts";
import { partsOf } from "./parts.ts";
import { logged } from "../../model/failureLog.ts";

export { CheckHint } from "./CheckHint.tsx";

const question = new WritableStore<Question | null>(null);

export const refresh = (client: AlphornClient): Promise<void> => contentChecksOf(client).refresh();

/** Returns true if it is certain without waiting that no rule matches. */
export function isHarmless(client: AlphornClient, { texts, files, forwarded }: Outgoing): boolean {
    const set = contentChecksOf(client).getSnapshot();
    if (!set) return false;
    if (set.rules.length === 0) return true;
    const parts = texts.map((text) => partOf(text));
    return !forwarded && !files?.length && !matchesAnyRule(set, parts);
}

/** The server learns a link from which it makes a preview, so no rule may match it, in whichever room. */
export async function mayPreview(client: AlphornClient, url: string): Promise<boolean> {
    return !matchesAnyRule(await contentChecksOf(client).known(), [partOf(url)]);
}

/** Resolves to the reason, which is empty after a warning, or to null if nothing is to be sent. */
function ask(set: RuleSet, findings: readonly Finding[], outgoing: Outgoing): Promise<string | null> {
    question.getSnapshot()?.answer(null);
    return new Promise((resolve) => {
        const answer = (reason: string | null): void => {
            question.set(null);
            resolve(reason);
        };
        question.set({ id: crypto.randomUUID(), set, findings, outgoing, answer });
    });
}

/** Resolves to true if the message may be sent. Throws if it cannot be checked. */
export async function check(client: AlphornClient, outgoing: Outgoing): Promise<boolean> {
    const { to, forwarded, isExternal } = outgoing;
    const checks = contentChecksOf(client);
    const known = await checks.known();
    if (known.rules.length === 0) return true;
    const parts = await partsOf(outgoing);
    if (!forwarded && !matchesAnyRule(known, parts)) return true;
    const set = checks.withMembers(await checks.current(), to);
    for (const id of isExternal ? to : []) if (set.rooms[id]) set.rooms[id] = { ...set.rooms[id], has_outsiders: true };
    const findings = findingsOf(set, parts, to, forwarded?.from);
    const action = findings[0]?.rule.action;
    if (!action) return true;
    await language.loadNamespace("contentChecks");
    if (outgoing.isCancelled?.()) return false;
    const deciding = findings.filter(({ rule }) => rule.action === action);
    const subjects = deciding.flatMap(({ ruleId, rooms }) => rooms.map((id) => ({ rule_id: ruleId, room_id: id })));
    if (action === "block") {
        const closed = ask(set, deciding, outgoing);
        await checks.report(subjects.map((subject) => ({ ...subject, outcome: "blocked", reason: "" })));
        await closed;
        return false;
    }
    const reason = await ask(set, findings, outgoing);
    if (reason) await checks.report(subjects.map((subject) => ({ ...subject, outcome: "reason_given", reason })));
    return reason !== null;
}

export function CheckLayer() {
    const open = useStore(question);
    const hasRules = !!useStore(contentChecksOf(useClient()))?.rules.length;
    // The texts must be there when the server is not. A check loads them again after a failure.
    useEffect(() => void (hasRules && language.loadNamespace("contentChecks").catch(logged("checker"))), [hasRules]);
    return open && <CheckDialog key={open.id} question={open} />;
}
