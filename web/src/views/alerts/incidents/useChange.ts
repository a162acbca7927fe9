/** Changing an incident. */
import { useRef } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";

export const UPDATE_INTERVALS = [15, 30, 60, 120, 240, 1_440].map((minutes) => minutes * 60);

/** Another attempt with the same change has the same transaction id, so the timeline contains it once. */
export function useChange(id: string) {
    const unconfirmed = useRef({ key: "", transaction: "" });
    return (change: Schemas["IncidentChange"]) => async (api: AlertsApi) => {
        const key = JSON.stringify(change);
        if (unconfirmed.current.key !== key) unconfirmed.current = { key, transaction: crypto.randomUUID() };
        await api.changeIncident(id, unconfirmed.current.transaction, change);
        unconfirmed.current.key = "";
    };
}
