/** Lets another device in by the code that it shows. This works while the identity provider is down. */
import { useId, useState, type FormEvent } from "react";
import { decideWaitingDevice, findWaitingDevice, type WaitingDevice } from "../../client/session/signInApi.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useSignInOptions } from "../signin/useSignInOptions.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import "../security/signInCode.css";

export function LetDeviceIn() {
    const t = useTranslation();
    const options = useSignInOptions();
    // The QR code on the sign-in page leads here.
    const [code, setCode] = useState(() => new URLSearchParams(location.search).get("link"));
    if (!options?.origins.length) return null;
    return (
        <div>
            <Button onClick={() => setCode("")}>{t("security.letIn")}</Button>
            {code !== null && <LetInDialog first={code} onClose={() => setCode(null)} />}
        </div>
    );
}

function LetInDialog({ first, onClose }: { first: string; onClose: () => void }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const [code, setCode] = useState(first);
    const [device, setDevice] = useState<WaitingDevice | null>(null);
    const action = useAsyncAction({ toast: true });
    const form = useId();
    const find = (event: FormEvent): void => {
        event.preventDefault();
        void action.run(async () => setDevice(await findWaitingDevice(sdk, code.trim())));
    };
    const decide = async (allow: boolean): Promise<void> => {
        const done = allow ? t("security.letInDone") : undefined;
        if (await action.run(() => decideWaitingDevice(sdk, code.trim(), allow), done)) onClose();
    };
    const error = action.error === "errors.notFound" ? "security.unknownDeviceCode" : action.error;
    const buttons = device ? (
        <>
            <Button key="refuse" disabled={action.busy} onClick={() => void decide(false)}>
                {t("security.refuseDevice")}
            </Button>
            <Button key="allow" disabled={action.busy} onClick={() => void decide(true)}>
                {t("security.allowDevice")}
            </Button>
        </>
    ) : (
        <Button variant="primary" type="submit" form={form} disabled={action.busy || code.trim() === ""}>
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
                <form id={form} onSubmit={find}>
                    <Field
                        label={t("security.deviceCode")}
                        autoComplete="off"
                        spellCheck={false}
                        maxLength={20}
                        value={code}
                        onChange={(event) => setCode(event.target.value)}
                    />
                </form>
            )}
            <ErrorLine error={error} />
        </Dialog>
    );
}
