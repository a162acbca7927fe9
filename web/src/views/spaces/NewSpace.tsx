import { useState } from "react";
import { createRoom, type JoinAccess } from "../../client/rooms/createRoom.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { spaceFilter } from "../state/spaceFilter.ts";
import { JoinAccessChoice } from "../rooms/JoinAccessChoice.tsx";

export function NewSpace({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction();
    const [name, setName] = useState("");
    const [topic, setTopic] = useState("");
    const [who, setWho] = useState<JoinAccess>("invited");
    const make = async (): Promise<void> => {
        let space = "";
        const done = await action.run(async () => {
            space = await createRoom(client.sdk, {
                name: name.trim(),
                topic: topic.trim(),
                invite: [],
                encrypted: false,
                joinAccess: who,
                space: null,
                isSpace: true,
            });
        });
        if (!done) return;
        onClose();
        spaceFilter.choose(space);
        router.go({ page: "chats", view: "space", space });
    };
    return (
        <Dialog
            title={t("spaces.newSpace")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" disabled={action.busy || name.trim() === ""} onClick={() => void make()}>
                        {t("spaces.create")}
                    </Button>
                </>
            }
        >
            <p className="muted">{t("spaces.newSpaceText")}</p>
            <Field
                label={t("spaces.name")}
                hint={t("spaces.nameHint")}
                name="space-name"
                value={name}
                maxLength={120}
                onChange={(event) => setName(event.target.value)}
            />
            <Field
                label={t("spaces.topic")}
                name="space-topic"
                value={topic}
                maxLength={500}
                onChange={(event) => setTopic(event.target.value)}
            />
            <JoinAccessChoice value={who} onChange={setWho} space={null} />
            <ErrorLine error={action.error} />
        </Dialog>
    );
}
