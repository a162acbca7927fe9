/** Lets another device in by the code that it shows, and unlocks it. This works while the identity provider is down. */
import { useEffect, useId, useState, type FormEvent } from "react";
import { letDeviceIn } from "../../client/keyring/letDeviceIn.ts";
import { decideWaitingDevice, findWaitingDevice, type WaitingDevice } from "../../client/session/signInApi.ts";
import { parsePairingUrl, type PairingLink } from "../../model/pairing.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { hasCamera, Scanner } from "../security/Scanner.tsx";
import { useSignInOptions } from "../signin/useSignInOptions.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import "../security/signInCode.css";

export function LetDeviceIn() {
    const t = useTranslation();
    const options = useSignInOptions();
    // The QR code on the sign-in page leads here.
    const [link, setLink] = useState(() => parsePairingUrl(location.href));
    useEffect(() => {
        if (location.search || location.hash) history.replaceState(history.state, "", location.pathname);
    }, []);
    if (!options?.origins.length) return null;
    return (
        <div>
            <Button onClick={() => setLink({ code: "", secret: null })}>{t("security.letIn")}</Button>
            {link && <LetInDialog link={link} onLink={setLink} onClose={() => setLink(null)} />}
        </div>
    );
}

interface Props {
    link: PairingLink;
    onLink: (link: PairingLink) => void;
    onClose: () => void;
}

function LetInDialog({ link, onLink, onClose }: Props) {
    const t = useTranslation();
    const client = useClient();
    const [device, setDevice] = useState<WaitingDevice | null>(null);
    const action = useAsyncAction({ toast: true });
    // biome-ignore lint/correctness/useExhaustiveDependencies: each code is looked up once
    useEffect(() => {
        if (link.code !== "") void action.run(async () => setDevice(await findWaitingDevice(client.sdk, link.code)));
    }, [link]);
    const decide = async (allow: boolean): Promise<void> => {
        const act = (): Promise<unknown> =>
            allow ? letDeviceIn(client, link) : decideWaitingDevice(client.sdk, link.code, false);
        if (await action.run(act, allow ? t("security.letInDone") : undefined)) onClose();
    };
    const error = action.error === "errors.notFound" ? "security.unknownDeviceCode" : action.error;
    const form = useId();
    const buttons = device ? (
        <>
            <Button key="refuse" disabled={action.busy} onClick={() => void decide(false)}>
                {t("security.refuseDevice")}
            </Button>
            <Button key="allow" disabled={action.busy} busy={action.busy} onClick={() => void decide(true)}>
                {t("security.allowDevice")}
            </Button>
        </>
    ) : (
        <Button variant="primary" type="submit" form={form} disabled={action.busy}>
            {t("signin.next")}
        </Button>
    );
    return (
        <Dialog title={t("security.letIn")} closeLabel={t("shell.close")} onClose={onClose} footer={buttons}>
            {device ? (
                <div className="stack" role="status">
                    <p>{t("security.letInText")}</p>
                    <p className="sign-in-code">{device.code}</p>
                    <p className="muted">
                        <Name of={device.app} /> · {device.address}
                    </p>
                </div>
            ) : (
                <CodeForm id={form} first={link.code} onLink={onLink} />
            )}
            <ErrorLine error={error} />
        </Dialog>
    );
}

function CodeForm({ id, first, onLink }: { id: string; first: string; onLink: Props["onLink"] }) {
    const t = useTranslation();
    const [code, setCode] = useState(first);
    const [camera, setCamera] = useState<"none" | "off" | "on">("none");
    useEffect(() => void hasCamera().then((found) => found && setCamera("off")), []);
    const submit = (event: FormEvent): void => {
        event.preventDefault();
        onLink({ code: code.trim(), secret: null });
    };
    const seen = async (bytes: Uint8Array): Promise<boolean> => {
        const link = parsePairingUrl(new TextDecoder().decode(bytes));
        if (link) setCamera("off");
        if (link) onLink(link);
        return link !== null;
    };
    return (
        <form id={id} className="stack" onSubmit={submit}>
            {camera === "on" && <Scanner onSeen={seen} />}
            {camera === "off" && <Button onClick={() => setCamera("on")}>{t("security.scan")}</Button>}
            <Field
                label={t("security.deviceCode")}
                autoComplete="off"
                spellCheck={false}
                maxLength={20}
                value={code}
                onChange={(event) => setCode(event.target.value)}
            />
        </form>
    );
}
