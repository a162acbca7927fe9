/** The class of the room. A change shows first what it does, and a lower class waits for a records manager. */
import { useEffect, useState } from "react";
import { fetchRoomClass, roomClasses, type Schemas } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useClasses, useClassRules } from "../rooms/classRules.ts";
import { Consequences } from "../records/Consequences.tsx";
import { useRecords } from "../records/useRecords.ts";
import { useTranslation } from "../useTranslation.ts";
import type { PageProps } from "./pageProps.ts";
import { SettingChoice } from "./SettingChoice.tsx";

export function ClassChoice({ room, action, denialHint }: PageProps) {
    const t = useTranslation();
    const { sdk } = useClient();
    const api = useRecords();
    const classes = useClasses();
    const describe = useClassRules();
    const current = useStore(roomClasses)[room.id];
    const [asked, setAsked] = useState<{ id: string; preview: Schemas["Preview"] } | null>(null);
    const isInUse = classes.length > 0;
    useEffect(() => void (isInUse && fetchRoomClass(sdk, room.id)), [sdk, room.id, isInUse]);
    if (!isInUse || !current) return null;
    const change = (id: string) => ({ classify_room: { room_id: room.id, class_id: id || null } });
    const ask = (id: string): void => {
        if (id === (current.class_id ?? "")) setAsked(null);
        else void action.run(async () => setAsked({ id, preview: await api.preview(change(id)) }));
    };
    const save = async (id: string): Promise<void> => {
        await api.change(change(id));
        await fetchRoomClass(sdk, room.id);
        setAsked(null);
    };
    const value = asked?.id ?? current.class_id ?? "";
    const shown = classes.find(({ class_id }) => class_id === value);
    return (
        <>
            <SettingChoice
                label={t("classes.label")}
                value={value}
                options={[
                    { value: "", label: t("classes.none") },
                    ...classes.map((one) => ({ value: one.class_id, label: one.class.name })),
                ]}
                hint={shown && describe(shown.class)}
                why={denialHint("class")}
                busy={action.busy}
                onChange={ask}
            />
            {current.proposal_id && !asked && (
                <p className="sm muted" role="status">
                    {t("classes.waiting")}
                </p>
            )}
            {asked && (
                <div className="stack sm" role="status">
                    <Consequences preview={asked.preview} />
                    <p>{t(asked.preview.needs_second_person ? "classes.needsSecond" : "classes.hardToLower")}</p>
                    <div className="row">
                        <Button
                            size="small"
                            variant="primary"
                            disabled={action.busy}
                            onClick={() => void action.run(() => save(asked.id))}
                        >
                            {t(asked.preview.needs_second_person ? "classes.propose" : "classes.apply")}
                        </Button>
                        <Button size="small" onClick={() => setAsked(null)}>
                            {t("shell.cancel")}
                        </Button>
                    </div>
                </div>
            )}
        </>
    );
}
