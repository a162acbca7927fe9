/** The e-mail addresses of the account. */
import { useEffect, useState, type FormEvent } from "react";
import type { Validation } from "../../client/session/addresses.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

export function EmailAddresses() {
    const t = useTranslation();
    const { account } = useClient();
    const [addresses, setAddresses] = useState<string[]>([]);
    const [typed, setTyped] = useState("");
    const [validation, setValidation] = useState<Validation | null>(null);
    const action = useAsyncAction();
    useEffect(() => {
        account.fetchAddresses().then(setAddresses, () => undefined);
    }, [account]);
    const change = (work: () => Promise<void>): Promise<boolean> =>
        action.run(async () => {
            await work();
            setAddresses(await account.fetchAddresses());
        });
    const reset = (): void => {
        setValidation(null);
        setTyped("");
        action.clear();
    };
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (!validation) await action.run(async () => setValidation(await account.requestAddress(typed)));
        else if (await change(() => account.addAddress(validation))) reset();
    };
    return (
        <section className="stack">
            <h3>{t("settings.addresses")}</h3>
            <p>{t("settings.addressesText")}</p>
            {addresses.length > 0 && (
                <ul className="stack">
                    {addresses.map((address) => (
                        <li key={address} className="row">
                            <bdi className="grow ell b">{address}</bdi>
                            <Button
                                size="small"
                                disabled={action.busy}
                                onClick={() => void change(() => account.removeAddress(address))}
                            >
                                {t("settings.removeAddress")}
                            </Button>
                        </li>
                    ))}
                </ul>
            )}
            <form className="form" onSubmit={(event) => void submit(event)}>
                <Field
                    label={t("signin.address")}
                    name="email"
                    type="email"
                    autoComplete="email"
                    required
                    readOnly={validation !== null}
                    value={typed}
                    onChange={(event) => setTyped(event.target.value)}
                />
                {validation && <p role="status">{t("signin.linkSent")}</p>}
                <ErrorLine error={action.error} />
                <div className="row">
                    <Button type="submit" busy={action.busy} disabled={action.busy || typed === ""}>
                        {t(validation ? "settings.addAddress" : "signin.sendLink")}
                    </Button>
                    {validation && <Button onClick={reset}>{t("shell.cancel")}</Button>}
                </div>
            </form>
        </section>
    );
}
