/** A password field, with a button that shows what was typed. */
import { Eye, EyeOff } from "lucide-react";
import { useState } from "react";
import { IconButton } from "../design/Button.tsx";
import { Field, type FieldProps } from "../design/Field.tsx";
import { SendingNotice } from "./SendingNotice.tsx";
import { useTranslation } from "./useTranslation.ts";

export function PasswordField(props: Omit<FieldProps, "type" | "button">) {
    const t = useTranslation();
    const [shown, setShown] = useState(false);
    const Icon = shown ? EyeOff : Eye;
    return (
        <>
            <Field
                {...props}
                type={shown ? "text" : "password"}
                // Some browsers send visible text to a spelling service.
                spellCheck={false}
                autoCapitalize="none"
                autoCorrect="off"
                button={
                    <IconButton
                        label={t(shown ? "signin.hidePassword" : "signin.showPassword")}
                        onClick={() => setShown(!shown)}
                    >
                        <Icon className="i" aria-hidden="true" />
                    </IconButton>
                }
            />
            {!props.name?.endsWith("again") && <SendingNotice />}
        </>
    );
}
