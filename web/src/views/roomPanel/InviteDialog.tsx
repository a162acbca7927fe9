/** Invites users to a room. */
import { useState } from "react";
import { RoomSettingsApi } from "../../client/rooms/roomSettings.ts";
import { toFailure } from "../../client/failures.ts";
import type { DirectoryUser } from "../../client/rooms/roomActions.ts";
import type { RoomDetails } from "../../model/roomDetails.ts";
import { isAllowed, requiredLevel, roleAt } from "../../model/powerLevels.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";
import { ErrorText } from "../ErrorLine.tsx";
import { PeoplePicker } from "../people/PeoplePicker.tsx";
import { usePeopleChoice } from "../people/usePeopleChoice.ts";
import { ROLE_LABELS } from "../people/roles.ts";
import { useTranslation } from "../useTranslation.ts";

export function InviteDialog({ room, onClose }: { room: RoomDetails; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const invitees = usePeopleChoice();
    const [busy, setBusy] = useState(false);
    const [error, setError] = useState<string | null>(null);
    const mayInvite = isAllowed(room.powerLevels, client.session.userId, "invite");
    const isEmpty = invitees.chosen.length === 0 && invitees.words.trim() === "";
    const inviteAll = async (people: readonly DirectoryUser[]): Promise<void> => {
        const governance = new RoomSettingsApi(client.sdk, room.id);
        const results = await Promise.allSettled(people.map(({ id }) => governance.invite(id)));
        const failed = results.flatMap((one, index) =>
            one.status === "rejected" ? [{ person: people[index]!, why: one.reason as unknown }] : [],
        );
        if (failed.length === 0) {
            toasts.show({ title: t("details.inviteDone") });
            return onClose();
        }
        invitees.setChosen(failed.map(({ person }) => person));
        invitees.setWords("");
        setError(
            `${t("details.inviteSome", { count: failed.length })} ${t(errorMessage(toFailure(failed[0]!.why).kind))}`,
        );
    };
    const invite = async (): Promise<void> => {
        setBusy(true);
        setError(null);
        try {
            const people = await invitees.withTyped();
            if (people) await inviteAll(people);
        } catch (failure) {
            setError(t(errorMessage(toFailure(failure).kind)));
        }
        setBusy(false);
    };
    return (
        <Dialog
            title={t("details.invite")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" disabled={busy || isEmpty || !mayInvite} onClick={() => void invite()}>
                        {t("details.inviteAct")}
                    </Button>
                </>
            }
        >
            {mayInvite ? (
                <PeoplePicker label={t("rooms.invitePeople")} choice={invitees} />
            ) : (
                <p>
                    {t("details.mayNotInvite", {
                        role: t(ROLE_LABELS[roleAt(room.powerLevels, requiredLevel(room.powerLevels, "invite"))]),
                    })}
                </p>
            )}
            {error && <ErrorText text={error} />}
        </Dialog>
    );
}
