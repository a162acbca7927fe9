/** The dialogs of cases: requesting, deciding, and the files for the archive officers. */
import { X } from "lucide-react";
import { useMemo, useState, type ReactNode } from "react";
import { randomHex, visibleText } from "../../client/approvals/statements.ts";
import { Cases, requestOf, type CaseRequest, type Schemas } from "../../client/cases/cases.ts";
import { IconButton } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { dateAndTime, fromLocalInput, toLocalInput } from "../../model/time.ts";
import { FormDialog, PersonButton, Select } from "../parts/controls.tsx";
import { Fingerprint, Signer, SigningObstacle } from "../approvals/parts.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { saveFile } from "../timeline/saveFile.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useOwnKey } from "../approvals/useApprovals.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

const REASON_CHARS_MAX = 1_000;

export function useCases(): Cases {
    const { sdk } = useClient();
    return useMemo(() => new Cases(sdk), [sdk]);
}

function RoomName({ room }: { room: Schemas["Room"] }) {
    return (
        <span className="ap-signer">
            <Name of={room.name} /> <bdi className="sm muted">{room.room_id}</bdi>
        </span>
    );
}

/** Everything that the requester has signed. */
export function ScopeFacts({ request, children }: { request: CaseRequest; children?: ReactNode }) {
    const t = useTranslation();
    const language = useLanguage();
    const time = (ms: number): string => dateAndTime(ms, language);
    return (
        <dl className="ap-facts">
            <dt>{t("records.caseReason")}</dt>
            <dd className="ap-text">{visibleText(request.reason)}</dd>
            <dt>{t("records.caseRooms")}</dt>
            {request.rooms.map((room) => (
                <dd key={room.room_id}>
                    <RoomName room={room} />
                </dd>
            ))}
            <dt>{t("records.casePeriod")}</dt>
            <dd>
                {time(request.from_ms)} – {time(request.until_ms)}
            </dd>
            <dt>{t("records.caseRequestedBy")}</dt>
            <dd>
                <Signer id={request.requester} /> · {time(request.created_at)}
            </dd>
            <dt>{t("records.caseValidUntil")}</dt>
            <dd>{time(request.expires_at)}</dd>
            {children}
        </dl>
    );
}

function PersonRooms({ onFound }: { onFound: (rooms: Schemas["Room"][]) => void }) {
    const t = useTranslation();
    const api = useCases();
    const action = useAsyncAction();
    const [hasNone, setHasNone] = useState(false);
    const add = async (person: string): Promise<void> => {
        const { rooms } = await api.roomsOf(person);
        setHasNone(rooms.length === 0);
        onFound(rooms);
    };
    return (
        <div className="row wrap">
            <PersonButton
                label={t("records.casePersonRooms")}
                onChoose={({ user_id }) => void action.run(() => add(user_id))}
            />
            <ErrorLine error={hasNone ? "records.caseNoRooms" : action.error} />
        </div>
    );
}

export function RequestDialog({ initial = [], onClose }: { initial?: Schemas["Room"][]; onClose: () => void }) {
    const t = useTranslation();
    const api = useCases();
    const ownKey = useOwnKey();
    const { value: list, error } = useServerData(alertsApiOf, ["case rooms"], api.rooms);
    // Administrators see the id in the audit log, so it says nothing about the case.
    const [id] = useState(() => randomHex(6));
    const [chosen, setChosen] = useState<readonly Schemas["Room"][]>(initial);
    const [form, setForm] = useState({ reason: "", others: "", from: "", until: "" });
    const input = (name: keyof typeof form) => ({
        value: form[name],
        onChange: (event: { target: { value: string } }) => setForm({ ...form, [name]: event.target.value }),
    });
    const isNew = (roomId: string): boolean => chosen.every((room) => room.room_id !== roomId);
    const offered = list?.rooms.filter((room) => isNew(room.room_id)) ?? [];
    const typed = [...new Set(form.others.split(/[\s,]+/))].filter((roomId) => roomId && isNew(roomId));
    const rooms = [...chosen, ...typed.map((room_id) => ({ room_id, name: "" }))];
    const today = toLocalInput(Date.now()).slice(0, 10);
    const submit = () =>
        api.request(id, {
            rooms,
            from_ms: Math.max(0, fromLocalInput(`${form.from}T00:00`)),
            until_ms: Math.max(0, fromLocalInput(`${form.until}T23:59:59.999`)),
            reason: form.reason,
        });
    return (
        <FormDialog
            title={t("records.caseRequest")}
            label={t("records.caseSignRequest")}
            disabled={!ownKey || !form.reason.trim() || !form.from || !form.until || rooms.length === 0}
            submit={submit}
            onClose={onClose}
        >
            <Field label={t("records.caseReason")} maxLength={REASON_CHARS_MAX} {...input("reason")} />
            {chosen.map((room) => (
                <p key={room.room_id} className="row">
                    <RoomName room={room} />
                    <IconButton
                        label={t("alerts.remove")}
                        onClick={() => setChosen(chosen.filter((other) => other !== room))}
                    >
                        <X className="i s" aria-hidden="true" />
                    </IconButton>
                </p>
            ))}
            <Select
                label={t("records.caseAddRoom")}
                value=""
                options={[["", ""], ...offered.map((room) => [room.room_id, room.name || room.room_id] as const)]}
                onChange={(roomId) => setChosen([...chosen, ...offered.filter((room) => room.room_id === roomId)])}
            />
            <PersonRooms onFound={(found) => setChosen([...chosen, ...found.filter((room) => isNew(room.room_id))])} />
            <Field label={t("records.caseOtherRooms")} hint={t("records.caseOtherRoomsHint")} {...input("others")} />
            <div className="row wrap">
                <Field label={t("records.from")} type="date" max={today} {...input("from")} />
                <Field label={t("records.until")} type="date" min={form.from} max={today} {...input("until")} />
            </div>
            <SigningObstacle ownKey={ownKey} area="records" />
            <ErrorLine error={error} />
        </FormDialog>
    );
}

interface DecisionProps {
    status: Schemas["Case"];
    approves: boolean;
    onClose: () => void;
}

export function DecisionDialog({ status, approves, onClose }: DecisionProps) {
    const t = useTranslation();
    const api = useCases();
    const ownKey = useOwnKey();
    // The device signs what the dialog showed at first, whatever the server sends later.
    const [shown] = useState(status);
    const [reason, setReason] = useState("");
    return (
        <FormDialog
            title={t("records.caseNamed", { id: shown.case_id })}
            label={t(approves ? "records.caseSignApproval" : "records.reject")}
            disabled={!ownKey || (!approves && !reason.trim())}
            submit={() => api.decide(shown, approves ? null : reason)}
            onClose={onClose}
        >
            <ScopeFacts request={requestOf(shown)} />
            {approves ? (
                <p>{t("records.caseApproveHint")}</p>
            ) : (
                <Field
                    label={t("records.caseRejectReason")}
                    maxLength={REASON_CHARS_MAX}
                    value={reason}
                    onChange={(event) => setReason(event.target.value)}
                />
            )}
            <SigningObstacle ownKey={ownKey} area="records" />
        </FormDialog>
    );
}

export function BundleDialog({ id, onClose }: { id: string; onClose: () => void }) {
    const t = useTranslation();
    const api = useCases();
    const download = async (): Promise<void> => saveFile(await api.bundle(id), `${id}.bundle`);
    return (
        <FormDialog title={t("records.caseBundle")} label={t("records.download")} submit={download} onClose={onClose}>
            <p>{t("records.caseBundleHint")}</p>
            <p className="mono ap-signer" translate="no">
                {`alphorn case open ${id}.bundle --trust trust.json --archive archive.json --out ${id}.case`}
            </p>
        </FormDialog>
    );
}

export function TrustDialog({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const api = useCases();
    const ownKey = useOwnKey();
    const { value: trust, error } = useServerData(alertsApiOf, ["case trust"], api.trust);
    const download = async (): Promise<void> => saveFile(new Blob([JSON.stringify(trust, null, 2)]), "trust.json");
    return (
        <FormDialog
            title={t("records.caseKeys")}
            label={t("records.caseTrustFile")}
            disabled={!trust}
            submit={download}
            onClose={onClose}
        >
            <p>{t("records.caseKeysHint")}</p>
            <dl className="ap-facts">
                <dt>{t("records.caseOwnKey")}</dt>
                <dd>{ownKey ? <Fingerprint of={ownKey} /> : <SigningObstacle ownKey={ownKey} area="records" />}</dd>
            </dl>
            <ErrorLine error={error} />
        </FormDialog>
    );
}
