/** Passwords for other programs. */
import { useEffect, useState, type FormEvent } from "react";
import {
    createAppPassword,
    listAppPasswords,
    removeAppPassword,
    type AppPassword,
} from "../../client/session/appPasswords.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { showError } from "../showError.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

export function AppPasswords() {
    const t = useTranslation();
    const { sdk, reauthentication } = useClient();
    const action = useAsyncAction();
    const [list, setList] = useState<AppPassword[]>([]);
    const [name, setName] = useState("");
    const [created, setCreated] = useState("");
    useEffect(() => void listAppPasswords(sdk).then(setList, showError), [sdk]);
    const change = (work: () => Promise<string>): void =>
        void action.run(async () => {
            setCreated(await work());
            setName("");
            setList(await listAppPasswords(sdk));
        });
    const create = (event: FormEvent): void => {
        event.preventDefault();
        change(() => createAppPassword(sdk, reauthentication, name));
    };
    return (
        <section className="stack">
            <h3>{t("settings.appPasswords")}</h3>
            <p>{t("settings.appPasswordsText")}</p>
            {list.map((one) => (
                <div key={one.id} className="row">
                    <Name of={one.name} className="grow b" />
                    <Button
                        size="small"
                        disabled={action.busy}
                        onClick={() => change(() => removeAppPassword(sdk, one.id).then(() => ""))}
                    >
                        {t("settings.removeAppPassword")}
                    </Button>
                </div>
            ))}
            {created && (
                <Field
                    label={t("settings.newAppPassword")}
                    className="in mono"
                    readOnly
                    autoFocus
                    value={created}
                    onFocus={(event) => event.target.select()}
                />
            )}
            <form className="form" onSubmit={create}>
                <Field
                    label={t("settings.appName")}
                    maxLength={100}
                    value={name}
                    onChange={(event) => setName(event.target.value)}
                />
                <ErrorLine error={action.error} />
                <div>
                    <Button type="submit" disabled={action.busy || !name.trim()}>
                        {t("settings.createAppPassword")}
                    </Button>
                </div>
            </form>
        </section>
    );
}
