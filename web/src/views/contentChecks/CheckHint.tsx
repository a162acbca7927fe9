/** Says while the user writes that sending would be recorded, so that they can change the message first. */
import { Info } from "lucide-react";
import { useEffect, useState } from "react";
import { contentChecksOf } from "../../client/compliance/contentChecks.ts";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { type Finding, findingsOf } from "../../model/contentRules.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { FINDING_TEXTS } from "./findingTexts.ts";
import type { Outgoing } from "./outgoing.ts";
import { partsOf } from "./parts.ts";
import { logged } from "../../model/failureLog.ts";
import "./contentChecks.css";

const TYPING_MS = 250;

export function CheckHint({ to, texts, files, forwarded }: Outgoing) {
    const t = useTranslation();
    const checks = contentChecksOf(useClient());
    const set = useStore(checks);
    const [finding, setFinding] = useState<Finding | null>(null);
    const [roomIds, text] = [to.join(" "), texts.join("\n")];
    const isEmpty = text.trim() === "" && !files?.length && !forwarded;
    useEffect(() => {
        if (!isEmpty) checks.refreshIfStale();
        const known = roomIds.split(" ").filter((id) => set?.rooms[id]);
        if (isEmpty || !set || known.length === 0) return setFinding(null);
        let isCurrent = true;
        const find = async (): Promise<void> => {
            const parts = await partsOf({ to: known, texts: [text], files, forwarded });
            const [first] = findingsOf(checks.withMembers(set, known), parts, known, forwarded?.from);
            await language.loadNamespace("contentChecks");
            if (isCurrent) setFinding(first && first.rule.action !== "warn" ? first : null);
        };
        // Sending checks again, and reports a failure.
        const timer = setTimeout(() => void find().catch(logged("CheckHint")), TYPING_MS);
        return () => {
            isCurrent = false;
            clearTimeout(timer);
        };
    }, [checks, set, roomIds, text, files, forwarded, isEmpty]);
    if (!finding || isEmpty) return null;
    return (
        <p className="check-hint sm" role="status">
            <Info className="i s" aria-hidden="true" />
            <span>
                {t(FINDING_TEXTS[finding.rule.detector])} <bdi className="b">{finding.match?.text}</bdi>
                <br />
                {t(finding.rule.action === "block" ? "contentChecks.blockHint" : "contentChecks.askHint")}
            </span>
        </p>
    );
}
