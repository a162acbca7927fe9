/** Sends keys to a phone, for example for a voice menu. */
import { Grid3x3 } from "lucide-react";
import { useState } from "react";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";

const KEYS = [..."123456789*0#"];

export function Keypad({ send }: { send: (keys: string) => Promise<unknown> }) {
    const t = useTranslation();
    const [isOpen, setOpen] = useState(false);
    const [pressed, setPressed] = useState("");

    const press = (typed: string): void => {
        const keys = [...typed].filter((key) => KEYS.includes(key)).join("");
        if (keys === "") return;

        setPressed(pressed + keys);
        send(keys).catch(showError);
    };

    // They may be a PIN.
    const close = (): void => {
        setOpen(false);
        setPressed("");
    };

    return (
        <>
            <Button onClick={() => setOpen(true)}>
                <Grid3x3 className="i" aria-hidden="true" />
                {t("telephones.keypad")}
            </Button>
            {isOpen && (
                <Dialog title={t("telephones.keypad")} closeLabel={t("shell.close")} onClose={close}>
                    <Field
                        label={t("telephones.pressed")}
                        inputMode="none"
                        autoComplete="off"
                        value={pressed}
                        onChange={({ target: { value } }) =>
                            value.startsWith(pressed) && press(value.slice(pressed.length))
                        }
                    />
                    <div className="keypad">
                        {KEYS.map((key) => (
                            <Button key={key} size="big" onClick={() => press(key)}>
                                {key}
                            </Button>
                        ))}
                    </div>
                </Dialog>
            )}
        </>
    );
}
