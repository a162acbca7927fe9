/** Starts a direct chat or creates a room. Both are encrypted by default. */
import { Lock } from "lucide-react";
import { useRef, useState, type KeyboardEvent } from "react";
import { createRoom, type JoinAccess } from "../../client/rooms/createRoom.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Segmented } from "../../design/Segmented.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { openChat } from "../people/openChat.ts";
import { PeoplePicker } from "../people/PeoplePicker.tsx";
import { findTyped, usePeopleChoice } from "../people/usePeopleChoice.ts";
import { PersonSelect } from "../people/PersonSelect.tsx";
import { useClasses } from "./classRules.ts";
import { ClassSelect } from "./ClassSelect.tsx";
import { router } from "../router.ts";
import { spaceFilter } from "../state/spaceFilter.ts";
import { useSpaces } from "../data/useSpaces.ts";
import { JoinAccessChoice } from "./JoinAccessChoice.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import type { AlphornClient } from "../../client/client.ts";
import { toFailure } from "../../client/failures.ts";
import { RoomSettingsApi } from "../../client/rooms/roomSettings.ts";
import { serverOf } from "../../model/sites.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import { errorMessage } from "../errorMessage.ts";

export function NewConversation({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const [kind, setKind] = useState<"person" | "room">("person");
    const choice = (
        <Segmented
            label={t("rooms.new")}
            value={kind}
            onChange={setKind}
            options={[
                { value: "person", label: t("rooms.newMessage") },
                { value: "room", label: t("rooms.newRoom") },
            ]}
        />
    );
    const Form = kind === "person" ? NewMessage : NewRoom;
    return <Form choice={choice} onClose={onClose} />;
}

interface FormProps {
    /** The switch between a direct chat and a room. */
    choice: React.ReactNode;
    onClose: () => void;
}

function NewMessage({ choice, onClose }: FormProps) {
    const t = useTranslation();
    const client = useClient();
    const [words, setWords] = useState("");
    const action = useAsyncAction();
    const open = (person: { id: string; rota?: string } | null): void =>
        void action.run(async () => {
            if (!person) return action.fail("rooms.noPerson");
            await openChat(client, person);
            onClose();
        });
    const openTyped = async (): Promise<void> => {
        let typed: { id: string } | null = null;
        const find = async (): Promise<void> => {
            typed = await findTyped(client, words);
        };
        if (await action.run(find)) open(typed);
    };
    return (
        <Dialog
            title={t("rooms.new")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button
                        variant="primary"
                        disabled={action.busy || words.trim() === ""}
                        onClick={() => void openTyped()}
                    >
                        {t("rooms.start")}
                    </Button>
                </>
            }
        >
            {choice}
            <PersonSelect
                label={t("rooms.person")}
                error={action.error && t(action.error)}
                words={words}
                onWords={(value) => {
                    action.clear();
                    setWords(value);
                }}
                onChoose={(person) => !action.busy && open(person)}
            />
        </Dialog>
    );
}

/** People of other servers are invited after the creation, so that the room can be used even if their server fails. */
async function inviteRemote(client: AlphornClient, roomId: string, people: readonly string[]): Promise<void> {
    const room = new RoomSettingsApi(client.sdk, roomId);
    const results = await Promise.allSettled(people.map((id) => room.invite(id)));
    const failed = results.filter((result) => result.status === "rejected");
    if (!failed[0]) return;
    const text = t(errorMessage(toFailure(failed[0].reason).kind));
    toasts.show({ title: t("details.inviteSome", { count: failed.length }), text });
}

function NewRoom({ choice, onClose }: FormProps) {
    const t = useTranslation();
    const client = useClient();
    const [name, setName] = useState("");
    const invitees = usePeopleChoice();
    const action = useAsyncAction();
    const chosenSpace = useStore(spaceFilter);
    const space = useSpaces().find((one) => one.id === chosenSpace) ?? null;
    const [joinAccess, setJoinAccess] = useState<JoinAccess>(space ? "space" : "invited");
    const [encrypted, setEncrypted] = useState(true);
    const [forAnnouncements, setForAnnouncements] = useState(false);
    const [classId, setClassId] = useState("");
    const archive = useClasses().find((one) => one.class_id === classId)?.class.archive ?? "none";
    const fields = useRef<HTMLDivElement>(null);
    const submit = (): void => {
        if (name.trim() === "") return action.fail("rooms.nameNeeded");
        void action.run(async () => {
            const people = (await invitees.withTyped())?.map((one) => one.id);
            if (!people) return;

            const own = client.sites.getSnapshot()?.own.server;
            const remote = people.filter((id) => own !== undefined && serverOf(id) !== own);
            const invite = people.filter((id) => !remote.includes(id));
            const options = { name: name.trim(), invite, encrypted, joinAccess, classId, space: space?.id ?? null };
            const room = await createRoom(client.sdk, { ...options, forAnnouncements });
            void inviteRemote(client, room, remote);
            router.go({ page: "chats", room });
            onClose();
        });
    };
    /** After the name, people are selected. */
    const next = (event: KeyboardEvent): void => {
        if (event.key !== "Enter") return;
        event.preventDefault();
        fields.current?.querySelector<HTMLElement>('input[name="person"]')?.focus();
    };
    return (
        <Dialog
            title={t("rooms.new")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" disabled={action.busy} onClick={submit}>
                        {t("rooms.create")}
                    </Button>
                </>
            }
        >
            {choice}
            <Field
                label={t("rooms.roomName")}
                hint={t("rooms.roomNameHint")}
                name="room-name"
                autoFocus
                value={name}
                maxLength={120}
                error={action.error && t(action.error)}
                onChange={(event) => setName(event.target.value)}
                onKeyDown={next}
            />
            <label className="row">
                <input
                    type="checkbox"
                    name="announcements"
                    checked={forAnnouncements}
                    onChange={(event) => setForAnnouncements(event.target.checked)}
                />
                {t("rooms.announcements")}
            </label>
            {forAnnouncements && <p className="hint">{t("rooms.announcementsHint")}</p>}
            <ClassSelect value={classId} onChange={setClassId} />
            <div className="contents" ref={fields}>
                <PeoplePicker label={t("rooms.invitePeople")} choice={invitees} />
            </div>
            <JoinAccessChoice value={joinAccess} onChange={setJoinAccess} space={space?.name ?? null} />
            <label className="row">
                <input
                    type="checkbox"
                    name="encrypted"
                    checked={encrypted}
                    onChange={(event) => setEncrypted(event.target.checked)}
                />
                {t("spaces.encrypt")}
            </label>
            {encrypted && (
                <p className="hint row">
                    <Lock className="i s" aria-hidden="true" /> {t("rooms.encrypted")}.{" "}
                    {t(archive === "none" ? "rooms.encryptedHint" : "rooms.archivedHint")}
                </p>
            )}
        </Dialog>
    );
}
