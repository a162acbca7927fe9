/** Chooses somebody to add to a direct call. */
import { useState } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { PersonSelect } from "../people/PersonSelect.tsx";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { useCalls } from "./callsOf.ts";

export default function AddPerson({ call, onClose }: { call: ActiveCall; onClose: () => void }) {
    const t = useTranslation();
    const calls = useCalls();
    const [words, setWords] = useState("");
    const present = calls.peopleIn(call.roomId);

    const add = (person: { id: string; name: string }): void => {
        const roomName = [...present, person].map(({ name }) => name).join(", ");
        onClose();
        calls
            .addPerson(call, person.id, roomName)
            .then(
                (rings) => rings && toasts.show({ title: t("callOthers.calling", { name: person.name }) }),
                showError,
            );
    };

    return (
        <Dialog title={t("callOthers.add")} closeLabel={t("shell.close")} onClose={onClose}>
            <PersonSelect
                label={t("callOthers.name")}
                hint={call.direct ? t("callOthers.addHint") : undefined}
                words={words}
                onWords={setWords}
                without={present.map(({ id }) => id)}
                onChoose={add}
            />
        </Dialog>
    );
}
