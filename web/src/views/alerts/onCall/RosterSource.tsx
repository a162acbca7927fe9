/** Chooses the file of a roster, or the address of a subscription. */
import { useRef, useState } from "react";
import type { RosterSheet } from "../../../client/admin/rosterFiles.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { logged } from "../../../model/failureLog.ts";
import { ErrorText } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";

/** With neither sheets nor an address, it is the present subscription. */
export interface Origin {
    sheets: RosterSheet[];
    url?: string;
}

export function RosterSource({
    isSubscribed,
    onChoose,
}: {
    isSubscribed: boolean;
    onChoose: (origin: Origin) => void;
}) {
    const t = useTranslation();
    const input = useRef<HTMLInputElement>(null);
    const [url, setUrl] = useState("");
    const [hasFailed, setFailed] = useState(false);
    const read = async (file: File | undefined): Promise<void> => {
        if (!file) return;
        const reading = import("../../../client/admin/rosterFiles.ts").then(({ readRoster }) => readRoster(file));
        const sheets = await reading.catch(logged("RosterSource", null));
        setFailed(!sheets);
        if (sheets) onChoose({ sheets });
    };
    return (
        <>
            <div
                className="card al-box al-narrow"
                onDragOver={(event) => event.preventDefault()}
                onDrop={(event) => {
                    event.preventDefault();
                    void read(event.dataTransfer.files[0]);
                }}
            >
                <h2>{t("rosters.fromFile")}</h2>
                <p className="hint">
                    {t("rosters.forms")} {isSubscribed && t("rosters.endsSubscription")}
                </p>
                <input
                    ref={input}
                    type="file"
                    name="roster"
                    accept=".xlsx,.xlsm,.csv,.tsv,.txt,.ics"
                    hidden
                    onChange={(event) => {
                        void read(event.target.files?.[0]);
                        event.target.value = "";
                    }}
                />
                <div>
                    <Button variant="primary" onClick={() => input.current?.click()}>
                        {t("rosters.chooseFile")}
                    </Button>
                </div>
                {hasFailed && <ErrorText text={t("rosters.unreadable")} />}
            </div>
            <form
                className="card al-box al-narrow"
                onSubmit={(event) => {
                    event.preventDefault();
                    onChoose({ sheets: [], url });
                }}
            >
                <h2>{t("rosters.subscribe")}</h2>
                <Field
                    label={t("onCall.address")}
                    hint={t("rosters.subscribeHint")}
                    type="url"
                    required
                    value={url}
                    onChange={(event) => setUrl(event.target.value)}
                />
                <div className="row wrap">
                    <Button type="submit">{t("onCall.review")}</Button>
                    {isSubscribed && <Button onClick={() => onChoose({ sheets: [] })}>{t("rosters.readNow")}</Button>}
                </div>
            </form>
        </>
    );
}
