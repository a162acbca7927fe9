/** Calls a number or a colleague's phone into a meeting. */
import { useId, useState, type FormEvent } from "react";
import type { TelephoneList } from "../../client/calls/telephoneList.ts";
import type { Callee } from "../../client/calls/telephonesApi.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { FormButtons } from "../FormButtons.tsx";
import { PersonSelect } from "../people/PersonSelect.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { announceFailure, whyNotDialled } from "./telephoneTexts.ts";

export function DialDialog({ list, onClose }: { list: TelephoneList; onClose: () => void }) {
    const t = useTranslation();
    const form = useId();
    const action = useAsyncAction();
    const [number, setNumber] = useState("");
    const [words, setWords] = useState("");

    const dial = (callee: Callee): void => {
        if (action.busy) return;

        void action.run(async () => {
            try {
                void list.follow(await list.dial(callee)).then(announceFailure);
                onClose();
            } catch (error) {
                action.fail(whyNotDialled(error));
            }
        });
    };

    const submit = (event: FormEvent): void => {
        event.preventDefault();
        dial({ number });
    };

    const footer = <FormButtons form={form} label={t("calls.call")} busy={action.busy} onCancel={onClose} />;
    return (
        <Dialog title={t("telephones.call")} closeLabel={t("shell.close")} onClose={onClose} footer={footer}>
            <form id={form} className="stack meeting-form" onSubmit={submit} onInput={action.clear}>
                <Field
                    label={t("telephones.number")}
                    hint={t("telephones.numberHint")}
                    type="tel"
                    autoComplete="off"
                    required
                    value={number}
                    onChange={(event) => setNumber(event.target.value)}
                />
                <ErrorLine error={action.error} />
                <PersonSelect
                    label={t("telephones.colleague")}
                    words={words}
                    onWords={setWords}
                    onChoose={({ id }) => dial({ user_id: id })}
                />
            </form>
        </Dialog>
    );
}
