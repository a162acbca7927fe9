/** The form that connects a phone system by SIP, with its test call. */
import { useState, type ComponentProps } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { Checkbox, ConfirmButton, Select } from "../../parts/controls.tsx";
import { useAlertAction, useInboxStore, alertsApiOf } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";
import { fromAlarmDraft, splitList, toAlarmDraft } from "../../../client/alerts/alarmNumbers.ts";
import { IncomingCalls, type Incoming } from "./IncomingCalls.tsx";

type Settings = Schemas["SipSettings"];
type State = Schemas["PhoneSystemState"];

const TRANSPORTS = [
    ["udp", "UDP"],
    ["tcp", "TCP"],
    ["tls", "TLS"],
] as const;

export default function PhoneSystemPage() {
    const t = useTranslation();
    const { value, error } = useServerData(alertsApiOf, ["phone system"], (api) => api.phoneSystem(), 10_000);
    return <Page title={t("alerts.phoneSystem")}>{value ? <Form state={value} /> : <ErrorLine error={error} />}</Page>;
}

function readFields(
    form: FormData,
    hasPassword: boolean,
    incoming: Incoming,
): Omit<Settings, "transport" | "registers"> {
    const text = (name: keyof Settings): string => String(form.get(name) ?? "");
    const list = (name: keyof Settings): string[] => splitList(text(name));
    return {
        address: text("address"),
        further_addresses: list("further_addresses"),
        user: text("user"),
        password: text("password") || (hasPassword ? null : ""),
        auth_user: text("auth_user"),
        domain: text("domain"),
        extensions: list("extensions"),
        prefixes: list("prefixes"),
        outside_prefix: text("outside_prefix"),
        lines: Number(text("lines")) || null,
        local_port: Number(text("local_port")) || null,
        authority: text("authority"),
        excluded: list("excluded"),
        public_ip: text("public_ip"),
        media_ports: text("media_ports"),
        conference_lines: Number(text("conference_lines")),
        dial_in_number: text("dial_in_number"),
        call_back: incoming.callBack,
        alarm_numbers: incoming.alarms.map(fromAlarmDraft),
    };
}

const incomingOf = ({ settings }: State): Incoming => ({
    callBack: settings?.call_back ?? false,
    alarms: settings?.alarm_numbers?.map(toAlarmDraft) ?? [],
});

function Form({ state }: { state: State }) {
    const t = useTranslation();
    const action = useAlertAction();
    const inbox = useInboxStore();
    const [transport, setTransport] = useState(state.settings?.transport ?? "udp");
    const [registers, setRegisters] = useState(state.settings?.registers ?? true);
    const [incoming, setIncoming] = useState(incomingOf(state));
    const [hasDialIn, setHasDialIn] = useState(!!state.settings?.dial_in_number);
    const needsPort = !registers && (hasDialIn || incoming.callBack || incoming.alarms.length > 0);
    const [number, setNumber] = useState("");
    const [call, setCall] = useState<Schemas["TestCallResult"] | null>(null);
    const save = async (api: AlertsApi, form: FormData): Promise<void> => {
        setCall(null);
        await api.savePhoneSystem({ ...readFields(form, state.has_password, incoming), transport, registers });
        if (number.trim()) setCall(await api.makeTestCall(number));
        await inbox.refresh();
    };
    return (
        <form
            className="card al-box al-narrow"
            onSubmit={(event) => {
                event.preventDefault();
                const form = new FormData(event.currentTarget);
                action.run((api) => save(api, form));
            }}
        >
            <p>{t("ringing.phoneHint")}</p>
            <Setting state={state} name="address" label="ringing.address" required placeholder="pbx.example.org" />
            <Setting
                state={state}
                name="further_addresses"
                label="ringing.furtherAddresses"
                hint={t("ringing.furtherAddressesHint")}
            />
            <Select label={t("ringing.transport")} value={transport} options={TRANSPORTS} onChange={setTransport} />
            <Checkbox label={t("ringing.registers")} checked={registers} onChange={setRegisters} />
            <Setting state={state} name="user" label="ringing.user" required placeholder="4999" />
            <Setting
                state={state}
                name="password"
                label="ringing.password"
                type="password"
                autoComplete="new-password"
                hint={t(state.has_password ? "ringing.passwordKept" : "ringing.passwordHint")}
            />
            <Setting state={state} name="extensions" label="ringing.extensions" hint={t("ringing.extensionsHint")} />
            <Setting state={state} name="excluded" label="ringing.excluded" hint={t("ringing.excludedHint")} />
            <MoreSettings state={state} />
            <Conferences state={state} onDialIn={setHasDialIn} />
            <IncomingCalls value={incoming} onChange={setIncoming} />
            <LocalPort state={state} required={needsPort} />
            <Field
                label={t("ringing.testNumber")}
                type="tel"
                autoComplete="off"
                value={number}
                onChange={(event) => setNumber(event.target.value)}
            />
            {action.error && <ErrorText text={action.error} />}
            {state.settings && !action.busy && !action.error && <Outcome state={state} call={call} />}
            <div className="row wrap">
                <Button type="submit" variant="primary" busy={action.busy} disabled={action.busy}>
                    {t(number.trim() ? "ringing.saveAndCall" : "alerts.save")}
                </Button>
                {state.settings && (
                    <ConfirmButton label={t("alerts.remove")} submit={(api) => api.removePhoneSystem()}>
                        <p>{t("ringing.removeHint")}</p>
                    </ConfirmButton>
                )}
            </div>
        </form>
    );
}

function Outcome({ state, call }: { state: State; call: Schemas["TestCallResult"] | null }) {
    const t = useTranslation();
    const error = call?.error ?? state.error;
    return (
        <div role="status" className={error ? "al-note critical" : "al-note ok"}>
            <b>{t(error ? "ringing.fails" : call ? "ringing.rings" : "ringing.responds")}</b>
            {error ? (
                <p className="sm" lang="en">
                    {error}
                </p>
            ) : (
                <p className="sm">{t("ringing.nextStep")}</p>
            )}
        </div>
    );
}

function Setting({
    state,
    label,
    ...field
}: { state: State; name: keyof Settings; label: TranslationKey } & ComponentProps<typeof Field>) {
    const t = useTranslation();
    return (
        <Field
            label={t(label)}
            autoComplete="off"
            defaultValue={[state.settings?.[field.name]].flat().join(", ")}
            {...field}
        />
    );
}

function Conferences({ state, onDialIn }: { state: State; onDialIn: (hasDialIn: boolean) => void }) {
    const t = useTranslation();
    return (
        <>
            <h2>{t("ringing.conferences")}</h2>
            <Setting
                state={state}
                name="conference_lines"
                label="ringing.conferenceLines"
                hint={t("ringing.conferenceLinesHint")}
                type="number"
                min={0}
                max={100}
                placeholder="0"
            />
            <Setting
                state={state}
                name="dial_in_number"
                label="ringing.dialInNumber"
                hint={t("ringing.dialInNumberHint")}
                type="tel"
                onChange={(event) => onDialIn(event.target.value.trim() !== "")}
            />
        </>
    );
}

function LocalPort(props: { state: State; required: boolean }) {
    const t = useTranslation();
    return (
        <Setting
            name="local_port"
            label="ringing.localPort"
            hint={t("ringing.localPortHint")}
            type="number"
            min={1024}
            max={65535}
            {...props}
        />
    );
}

function MoreSettings({ state }: { state: State }) {
    const t = useTranslation();
    return (
        <details>
            <summary>{t("ringing.more")}</summary>
            <div className="al-form">
                <Setting state={state} name="prefixes" label="ringing.prefixes" placeholder="+4179, +4144" />
                <Setting state={state} name="outside_prefix" label="ringing.outsidePrefix" placeholder="000" />
                <Setting
                    state={state}
                    name="lines"
                    label="ringing.lines"
                    type="number"
                    min={1}
                    max={100}
                    placeholder="10"
                />
                <Setting state={state} name="auth_user" label="ringing.authUser" />
                <Setting state={state} name="domain" label="ringing.domain" />
                <Setting state={state} name="public_ip" label="ringing.publicIp" />
                <Setting state={state} name="media_ports" label="ringing.mediaPorts" placeholder="10000-10100" />
                <div className="field">
                    <label htmlFor="sip-authority">{t("ringing.authority")}</label>
                    <textarea
                        id="sip-authority"
                        name="authority"
                        className="in"
                        rows={3}
                        defaultValue={state.settings?.authority}
                    />
                </div>
            </div>
        </details>
    );
}
