/** One attempt to add a phone: the QR code, and the two digits that the phone then shows. */
import { useEffect, useState, type FormEvent } from "react";
import { toBase64Url } from "../../../client/bytes.ts";
import { toFailure } from "../../../client/failures.ts";
import { Channel, ChannelEnded } from "../../../client/keyring/qrSignIn/channel.ts";
import { grantSignIn } from "../../../client/keyring/qrSignIn/grant.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useClient } from "../../ClientContext.ts";
import { errorMessage } from "../../errorMessage.ts";
import { QrCode } from "../../security/QrCode.tsx";
import { useTranslation } from "../../useTranslation.ts";

export type PhoneKind = "browser" | "app";

interface Props {
    kind: PhoneKind;
    /** With null, the phone is signed in and verified. This must be the same function for the whole attempt. */
    onEnd: (error: TranslationKey | null) => void;
}

const DIGITS = 2;

function messageOf(cause: unknown): TranslationKey {
    return cause instanceof ChannelEnded ? "security.phoneEnded" : errorMessage(toFailure(cause).kind);
}

export function PhoneCode({ kind, onEnd }: Props) {
    const t = useTranslation();
    const [code, setCode] = useState<Uint8Array | string | null>(null);
    const [channel, setChannel] = useState<Channel | null>(null);

    useEffect(() => {
        const left = new AbortController();
        // A phone's camera opens only links, and an app reads only the bare code.
        const show = (bytes: Uint8Array, origin: string): void =>
            setCode(kind === "app" ? bytes : `${origin}/#/add/${toBase64Url(bytes)}`);
        Channel.offer(show, left.signal).then(setChannel, (cause) => left.signal.aborted || onEnd(messageOf(cause)));
        return () => left.abort();
    }, [kind, onEnd]);
    useEffect(() => () => channel?.close(), [channel]);

    if (channel) return <Digits channel={channel} onEnd={onEnd} />;
    return (
        <>
            <p>{t(kind === "app" ? "security.phoneScanInApp" : "security.phoneScan")}</p>
            {code && <QrCode of={code} label={t("security.code")} />}
            <p className="hint">{t("security.phoneSecret")}</p>
        </>
    );
}

function Digits({ channel, onEnd }: { channel: Channel; onEnd: Props["onEnd"] }) {
    const t = useTranslation();
    const client = useClient();
    const [digits, setDigits] = useState("");
    const [isBusy, setBusy] = useState(false);

    const submit = (event: FormEvent): void => {
        event.preventDefault();
        // There is no second try, because somebody else may have scanned the code.
        if (digits !== channel.digits) return onEnd("security.phoneWrongDigits");

        setBusy(true);
        grantSignIn(client, channel).then(
            () => onEnd(null),
            (cause) => onEnd(messageOf(cause)),
        );
    };

    return (
        <form className="stack" onSubmit={submit}>
            <Field
                label={t("security.phoneDigits")}
                hint={t("security.phoneDigitsHint")}
                name="digits"
                inputMode="numeric"
                autoComplete="off"
                autoFocus
                value={digits}
                onChange={(event) => setDigits(event.target.value.replace(/\D/g, "").slice(0, DIGITS))}
            />
            <Button variant="primary" type="submit" busy={isBusy} disabled={isBusy || digits.length < DIGITS}>
                {t(isBusy ? "security.letInDone" : "security.allowDevice")}
            </Button>
        </form>
    );
}
