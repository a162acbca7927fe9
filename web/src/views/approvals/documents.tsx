/** Showing and signing policies and the list of officers. Everything is read from the payload that is signed. */
import { useState } from "react";
import {
    OFFICERS,
    currentDocuments,
    decode,
    signersOf,
    type Identity,
    type OfficerList,
    type Policy,
    type Schemas,
} from "../../client/approvals/statements.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { Checkbox, ConfirmButton } from "../parts/controls.tsx";
import { durationText } from "../parts/alertLabels.ts";
import { useClient } from "../ClientContext.ts";
import { Trans } from "../Trans.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { SignDialog } from "./forms.tsx";
import { Confirmation } from "./KeysPage.tsx";
import { Fingerprint, Signer } from "./parts.tsx";
import { useApprovals } from "./useApprovals.ts";

/** A version of a document. */
export interface Version {
    id: string;
    payload: string;
}

function People({ label, ids }: { label: string; ids: string[] }) {
    return (
        ids.length > 0 && (
            <>
                <dt>{label}</dt>
                {ids.map((id) => (
                    <dd key={id}>
                        <Signer id={id} />
                    </dd>
                ))}
            </>
        )
    );
}

function OfficerFacts({ list, before }: { list: OfficerList; before?: string }) {
    const known = (before ? decode<OfficerList>(before) : list).officers;
    const t = useTranslation();
    return (
        <dl className="ap-facts">
            <dt>{t("approvals.officers")}</dt>
            {list.officers.map(({ user_id, key }) => (
                <dd key={user_id}>
                    <Signer id={user_id} />{" "}
                    {!known.some((one) => one.user_id === user_id && one.key === key) && (
                        <span className="tag urgent">{t("approvals.newKey")}</span>
                    )}
                    <Fingerprint of={key} />
                </dd>
            ))}
            <People label={t("approvals.auditors")} ids={list.auditors} />
        </dl>
    );
}

function PolicyFacts({ policy }: { policy: Policy }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <dl className="ap-facts">
            <dt>{t("approvals.policy")}</dt>
            <dd>
                <Name of={policy.name} /> ({policy.id}) · {t("approvals.version", { version: policy.version })}
            </dd>
            {policy.groups.map(({ name, needed, members }) => (
                <People
                    key={members[0]}
                    label={t("approvals.groupRule", { name, needed, all: members.length })}
                    ids={members}
                />
            ))}
            {policy.groups.length > 1 && (
                <>
                    <dt>{t("approvals.order")}</dt>
                    <dd>{t(policy.in_sequence ? "approvals.inSequence" : "approvals.inParallel")}</dd>
                </>
            )}
            <dt>{t("approvals.lifetime")}</dt>
            <dd>{durationText(policy.lifetime_seconds, language)}</dd>
            <People label={t("approvals.requesters")} ids={policy.requesters} />
            {policy.systems.length > 0 && <dt>{t("approvals.systems")}</dt>}
            {policy.systems.map(({ id, token_sha256 }) => (
                <dd key={id}>
                    {id}
                    <Fingerprint of={token_sha256} />
                </dd>
            ))}
        </dl>
    );
}

export function DocumentFacts({ id, payload, before }: Version & { before?: string }) {
    return id === OFFICERS ? (
        <OfficerFacts list={decode(payload)} before={before} />
    ) : (
        <PolicyFacts policy={decode(payload)} />
    );
}

function PolicyKeys({ payload, before }: { payload: string; before?: string }) {
    const t = useTranslation();
    const known = before ? decode<Policy>(before).keys.map((one) => one.payload) : [];
    return (
        <dl className="ap-facts">
            <dt>{t("approvals.keys")}</dt>
            {decode<Policy>(payload).keys.map((jws) => {
                const { user_id, key } = decode<Identity>(jws.payload);
                return (
                    <dd key={jws.payload}>
                        <Signer id={user_id} />{" "}
                        {!known.includes(jws.payload) && <span className="tag urgent">{t("approvals.newKey")}</span>}
                        <Fingerprint of={key} />
                        <Confirmation of={jws} />
                    </dd>
                );
            })}
        </dl>
    );
}

/** The first officers sign their own list. */
function canSign(setup: Schemas["Setup"], { id, payload }: Version, user: string): boolean {
    if (id !== OFFICERS || currentDocuments(setup).list) return setup.is_officer;
    return decode<OfficerList>(payload).officers.some(({ user_id }) => user_id === user);
}

interface DialogProps {
    setup: Schemas["Setup"];
    version: Version;
    onDone?: () => void;
    onClose: () => void;
}

export function VersionDialog({ setup, version, onDone, onClose }: DialogProps) {
    const t = useTranslation();
    const approvals = useApprovals();
    const signs = canSign(setup, version, useClient().session.userId);
    const [checked, setChecked] = useState(false);
    const before = setup.documents.find(({ id }) => id === version.id)?.current?.payload;
    return (
        <SignDialog
            title={t("approvals.proposal")}
            label={t(signs ? "approvals.sign" : "approvals.propose")}
            disabled={signs && !checked}
            submit={() => approvals.propose(version.id, version.payload, signs).then(onDone)}
            onClose={onClose}
        >
            <p className="sm muted">
                {t(version.id === OFFICERS ? "approvals.officersEffect" : "approvals.policyEffect")}
            </p>
            <DocumentFacts {...version} before={before} />
            {version.id !== OFFICERS && <PolicyKeys payload={version.payload} before={before} />}
            {signs && <Checkbox label={t("approvals.checked")} checked={checked} onChange={setChecked} />}
        </SignDialog>
    );
}

export function Proposal({
    setup,
    document: { id, proposal },
}: {
    setup: Schemas["Setup"];
    document: Schemas["SignedDocument"];
}) {
    const t = useTranslation();
    const approvals = useApprovals();
    const me = useClient().session.userId;
    // The dialog keeps what it shows, so that no later response changes what is signed.
    const [signing, setSigning] = useState<Version | null>(null);
    if (!proposal) return null;
    const version = { id, payload: proposal.payload };
    const [signer] = signersOf(proposal);
    return (
        <div className="al-note info al-form al-narrow">
            <b>{t("approvals.proposal")}</b>
            <DocumentFacts {...version} />
            <p>
                {signer ? <Trans of="approvals.signedOnce" name={<Signer id={signer} />} /> : t("approvals.unsigned")}
            </p>
            <div className="row wrap">
                {signer !== me && canSign(setup, version, me) && (
                    <Button size="small" onClick={() => setSigning(version)}>
                        {t("approvals.reviewAndSign")}
                    </Button>
                )}
                {(id === OFFICERS ? setup.can_propose_officers : setup.is_officer) && (
                    <ConfirmButton label={t("approvals.discard")} submit={() => approvals.discard(id)}>
                        <DocumentFacts {...version} />
                    </ConfirmButton>
                )}
            </div>
            {signing && <VersionDialog setup={setup} version={signing} onClose={() => setSigning(null)} />}
        </div>
    );
}
