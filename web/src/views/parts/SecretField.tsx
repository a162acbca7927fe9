/** A secret that is shown only once. */
import { Copy } from "lucide-react";
import { IconButton } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useTranslation } from "../useTranslation.ts";

export function SecretField({ label, value, hint }: { label: string; value: string; hint?: string }) {
    const t = useTranslation();
    const copy = (): void => {
        navigator.clipboard?.writeText(value).then(
            () => toasts.show({ title: t("onCall.copied") }),
            () => toasts.show({ title: t("onCall.notCopied") }),
        );
    };
    return (
        <Field
            label={label}
            hint={hint}
            readOnly
            value={value}
            onFocus={(event) => event.target.select()}
            button={
                <IconButton label={t("onCall.copy")} onClick={copy}>
                    <Copy className="i" aria-hidden="true" />
                </IconButton>
            }
        />
    );
}
