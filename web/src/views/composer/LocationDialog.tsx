/** Shares the current location, or typed coordinates. */
import { LocateFixed } from "lucide-react";
import { useState } from "react";
import { locationContent, formatLocation, parseLocation, type GeoLocation } from "../../model/geo.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { useClient } from "../ClientContext.ts";
import { LoadedHint } from "../contentChecks/LoadedHint.tsx";
import { useDialogCheck } from "../contentChecks/useDialogCheck.ts";
import { useTranslation } from "../useTranslation.ts";
import { sendMessage } from "./sendDraft.ts";

const LOCATION_TIMEOUT_MS = 20_000;

export default function LocationDialog({
    roomId,
    threadId,
    onClose,
}: {
    roomId: string;
    threadId: string | null;
    onClose: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const [typed, setTyped] = useState("");
    const [name, setName] = useState("");
    const [found, setFound] = useState<GeoLocation | null>(null);
    const [state, setState] = useState<"idle" | "asking" | "failed">("idle");
    const place = found ?? parseLocation(typed);
    const ask = (): void => {
        setState("asking");
        navigator.geolocation.getCurrentPosition(
            ({ coords }) => {
                const here = { latitude: coords.latitude, longitude: coords.longitude, accuracy: coords.accuracy };
                setFound(here);
                setTyped(formatLocation(here));
                setState("idle");
            },
            () => setState("failed"),
            { enableHighAccuracy: true, timeout: LOCATION_TIMEOUT_MS },
        );
    };
    const { isChecking, passes } = useDialogCheck();
    const send = async (): Promise<void> => {
        if (!place) return;
        if (!(await passes({ to: [roomId], texts: [name] }))) return;
        const content = locationContent(place, name.trim(), found !== null, Date.now());
        void sendMessage(client, { roomId, threadId }, { type: "m.room.message", content });
        onClose();
    };
    return (
        <Dialog
            title={t("messages.placeTitle")}
            closeLabel={t("timeline.closeThis")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("composer.cancel")}</Button>
                    <Button variant="primary" disabled={!place} busy={isChecking} onClick={() => void send()}>
                        {t("messages.placeShare")}
                    </Button>
                </>
            }
        >
            <div>
                <Button busy={state === "asking"} disabled={state === "asking"} onClick={ask}>
                    <LocateFixed className="i s" aria-hidden="true" />{" "}
                    {t(state === "asking" ? "messages.placeAsking" : "messages.placeHere")}
                </Button>
            </div>
            <Field
                label={t("messages.placeCoordinates")}
                hint={t("messages.placeHint")}
                error={
                    state === "failed"
                        ? t("messages.placeFailed")
                        : typed !== "" && !place
                          ? t("messages.placeWrong")
                          : null
                }
                value={typed}
                onChange={(event) => {
                    setTyped(event.target.value);
                    setFound(null);
                    setState("idle");
                }}
            />
            <Field
                label={t("messages.placeName")}
                value={name}
                maxLength={120}
                onChange={(event) => setName(event.target.value)}
            />
            <LoadedHint to={[roomId]} texts={[name]} />
        </Dialog>
    );
}
