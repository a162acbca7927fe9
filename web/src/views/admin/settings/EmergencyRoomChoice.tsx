/** Selects the room that is offered next to the emergency number. */
import { useStore } from "../../../design/useStore.ts";
import { useClient } from "../../ClientContext.ts";
import { useTranslation } from "../../useTranslation.ts";

/** `value`: a room id or alias; empty for none. */
export function EmergencyRoomChoice({ value, onChange }: { value: string; onChange: (roomId: string) => void }) {
    const t = useTranslation();
    const rooms = useStore(useClient().rooms)
        .filter((room) => room.membership === "join" && !room.isSpace)
        .sort((a, b) => a.name.localeCompare(b.name));
    const isListed = value === "" || rooms.some((room) => room.id === value);
    return (
        <label className="field">
            <span className="lab">{t("adminSettings.channel")}</span>
            <select className="in" name="channel" value={value} onChange={(event) => onChange(event.target.value)}>
                <option value="">{t("adminSettings.channelNone")}</option>
                {!isListed && <option>{value}</option>}
                {rooms.map((room) => (
                    <option key={room.id} value={room.id}>
                        {room.name}
                    </option>
                ))}
            </select>
            <span className="hint">{t("adminSettings.channelHint")}</span>
        </label>
    );
}
