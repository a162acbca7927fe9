/** Places a legal hold. */
import { X } from "lucide-react";
import { useState } from "react";
import { randomBytes, toHex } from "../../client/bytes.ts";
import { IconButton } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { fromLocalInput } from "../../model/time.ts";
import { FormDialog, PersonButton, PersonName, Select } from "../parts/controls.tsx";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { useRecords } from "./useRecords.ts";

interface SubjectProps {
    people: readonly string[];
    rooms: readonly string[];
    onRemove?: (id: string) => void;
}

/** The people and rooms that a hold names. Rooms that the user is not in are shown by their id. */
export function Subjects({ people, rooms, onRemove }: SubjectProps) {
    const t = useTranslation();
    const own = useStore(useClient().rooms);
    if (people.length + rooms.length === 0) return null;
    return (
        <p className="row wrap">
            {[...people, ...rooms].map((id) => (
                <span key={id} className="row">
                    <span className="tag" title={id}>
                        {id.startsWith("@") ? (
                            <PersonName id={id} />
                        ) : (
                            <Name of={own.find((room) => room.id === id)?.name ?? id} />
                        )}
                    </span>
                    {onRemove && (
                        <IconButton label={t("alerts.remove")} onClick={() => onRemove(id)}>
                            <X className="i s" aria-hidden="true" />
                        </IconButton>
                    )}
                </span>
            ))}
        </p>
    );
}

/** Administrators see the id in the audit log, so it says nothing about the case. */
function randomId(): string {
    return toHex(randomBytes(8));
}

export function HoldDialog({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const api = useRecords();
    const client = useClient();
    const ownRooms = useStore(client.rooms).filter((room) => !room.isSpace);
    const [id] = useState(randomId);
    const [form, setForm] = useState({ name: "", others: "", from: "", until: "" });
    const [chosen, setChosen] = useState<readonly string[]>([]);
    const input = (name: keyof typeof form) => ({
        value: form[name],
        onChange: (event: { target: { value: string } }) => setForm({ ...form, [name]: event.target.value }),
    });
    const add = (one: string): void => setChosen([...new Set([...chosen, one])].filter(Boolean));
    const split = (ids: readonly string[]) => ({
        people: ids.filter((one) => one.startsWith("@")),
        rooms: ids.filter((one) => !one.startsWith("@")),
    });
    const all = [...new Set([...chosen, ...form.others.split(/[\s,]+/).filter(Boolean)])];
    const place = () =>
        api.placeHold(id, {
            name: form.name.trim(),
            ...split(all),
            from_ms: form.from ? Math.max(0, fromLocalInput(`${form.from}T00:00`)) : null,
            until_ms: form.until ? Math.max(0, fromLocalInput(`${form.until}T23:59:59.999`)) : null,
        });
    return (
        <FormDialog
            title={t("records.placeHold")}
            label={t("records.placeHold")}
            disabled={!form.name.trim() || all.length === 0}
            submit={place}
            onClose={onClose}
        >
            <Field label={t("records.caseName")} maxLength={100} {...input("name")} />
            <Subjects {...split(chosen)} onRemove={(one) => setChosen(chosen.filter((other) => other !== one))} />
            <div className="row">
                <PersonButton label={t("records.addPerson")} onChoose={(person) => add(person.user_id)} />
            </div>
            <p className="hint">{t("records.personHint")}</p>
            {ownRooms.length > 0 && (
                <Select
                    label={t("records.addRoom")}
                    value=""
                    options={[["", ""], ...ownRooms.map((room) => [room.id, room.name] as const)]}
                    onChange={add}
                />
            )}
            <Field label={t("records.otherIds")} hint={t("records.otherIdsHint")} {...input("others")} />
            <div className="row wrap">
                <Field label={t("records.from")} type="date" {...input("from")} />
                <Field label={t("records.until")} type="date" min={form.from} {...input("until")} />
            </div>
            <p className="hint">{t("records.periodHint")}</p>
            <p className="hint">{t("records.ciphertextHint")}</p>
        </FormDialog>
    );
}
