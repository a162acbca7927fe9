/** What the pages of approvals and the card in the timeline share. */
import type { RequestText } from "../../client/approvals/approvals.ts";
import { isEveryday, type ApprovalRequest, type Schemas } from "../../client/approvals/statements.ts";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { PersonName } from "../parts/controls.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import "./approvals.css";

const STATE_LABELS: Record<Schemas["State"], TranslationKey> = {
    open: "approvals.open",
    approved: "approvals.approved",
    declined: "approvals.declined",
    withdrawn: "approvals.withdrawn",
    cancelled: "approvals.cancelled",
    expired: "approvals.expired",
};

export function StateTag({ state, myTurn }: { state: Schemas["State"]; myTurn: boolean }) {
    const t = useTranslation();
    if (myTurn) return <span className="tag info">{t("approvals.yourTurn")}</span>;
    return <span className={state === "approved" ? "tag ok" : "tag"}>{t(STATE_LABELS[state])}</span>;
}

/** The complete text, without formatting. Only its first line is larger. */
export function SignedText({ content }: { content: RequestText }) {
    const t = useTranslation();
    if (content === "unreadable") return <p className="muted">{t("approvals.unreadable")}</p>;
    if (content === "mismatch") return <ErrorLine error="approvals.mismatch" />;
    const [title = ""] = content.text.split("\n");
    return (
        <p className="ap-text" dir="ltr" translate="no">
            <b>{title}</b>
            {content.text.slice(title.length)}
        </p>
    );
}

/** A key or hash, in groups of four characters. */
export function Fingerprint({ of }: { of: string }) {
    return (
        <span className="mono ap-key" translate="no">
            {of.match(/.{1,4}/g)?.join(" ")}
        </span>
    );
}

/** Signatures name user ids. People can choose any display name, so both are shown. */
export function Signer({ id }: { id: string }) {
    return (
        <span className="ap-signer">
            <PersonName id={id} /> <bdi className="sm muted">{id}</bdi>
        </span>
    );
}

export function Requester({ request: { system, requester } }: { request: ApprovalRequest }) {
    const t = useTranslation();
    return (
        <>
            {system && t("approvals.systemNamed", { name: system })}
            {system && requester && " · "}
            {requester && <Signer id={requester} />}
        </>
    );
}

export function ChangedKeys({ document }: { document?: Schemas["SignedDocument"] }) {
    const t = useTranslation();
    const notes = [
        ["approvals.keysChanged", document?.changed_keys],
        ["approvals.keysExposed", document?.exposed_keys],
    ] as const;
    return notes.map(
        ([text, people]) =>
            people?.[0] && (
                <p key={text} className="al-note urgent">
                    {t(text, { people: people.join(", ") })}
                </p>
            ),
    );
}

/** `id` is that of a request. */
export function PolicyName({ id, name, className }: { id: string; name: string; className?: string }) {
    const t = useTranslation();
    return <Name of={isEveryday(id) ? t("approvals.everyday") : name} className={className} />;
}

/** Each page loads only the texts of its own area. */
const OBSTACLE_TEXTS = {
    approvals: { checking: "approvals.checkingKeys", unverified: "approvals.unverified" },
    records: { checking: "records.checkingKeys", unverified: "records.unverified" },
} as const;

interface SigningObstacleProps {
    ownKey: string | false | null;
    area?: keyof typeof OBSTACLE_TEXTS;
}

/** Says why this device cannot sign, or not yet. */
export function SigningObstacle({ ownKey, area = "approvals" }: SigningObstacleProps) {
    const t = useTranslation();
    const { state } = useStore(useClient().security);

    if (state === "unknown") return <p className="muted">{t(OBSTACLE_TEXTS[area].checking)}</p>;
    return ownKey === false && <ErrorLine error={OBSTACLE_TEXTS[area].unverified} />;
}
