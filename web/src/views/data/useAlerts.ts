/** Hooks for the alerts API. Only views that are loaded on demand may import this. */
import { useEffect, useState } from "react";
import { Rejection, type Schemas, type InboxEntry, type AlertsApi } from "../../client/alerts/api.ts";
import type { Inbox } from "../../client/alerts/inbox.ts";
import type { AlphornClient } from "../../client/client.ts";
import { toFailure } from "../../client/failures.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";
import { useTranslation } from "../useTranslation.ts";
import { reloadAll } from "./useServerData.ts";
import type { ActionQueue } from "../../client/alerts/actionQueue.ts";
import type { ServiceMessages } from "../../client/alerts/notices.ts";
import type { OpenIncidents } from "../../client/alerts/openIncidents.ts";
import { alertsOf } from "../../client/alerts/sessionAlerts.ts";

export const alertsApiOf = (client: AlphornClient): AlertsApi => alertsOf(client).inbox.api;
export const useInboxStore = (): Inbox => alertsOf(useClient()).inbox;
export const useQueue = (): ActionQueue => alertsOf(useClient()).queue;
export const useOpenIncidents = (): OpenIncidents => alertsOf(useClient()).incidents;
export const useServiceMessages = (): ServiceMessages => alertsOf(useClient()).messages;
export const useInbox = (): Schemas["Inbox"] | null => useStore(useInboxStore());

/** The last value that was loaded, so that a page stays in place while the next one loads. */
export function useLatest<T>(value: T | null): T | null {
    const [latest, setLatest] = useState(value);
    if (value !== null && value !== latest) setLatest(value);
    return value ?? latest;
}

export interface AlertAction {
    busy: boolean;
    error: string | null;
    run(work: (api: AlertsApi) => Promise<unknown>): void;
}

/** Like `useAsyncAction`, with the server's reason for a rejection. */
export function useAlertAction(): AlertAction {
    const t = useTranslation();
    const { api } = useInboxStore();
    const [state, setState] = useState({ busy: false, error: null as string | null });
    const describe = (error: unknown): string =>
        error instanceof Rejection
            ? t("alerts.rejected", { reason: error.message })
            : t(errorMessage(toFailure(error).kind));
    const run: AlertAction["run"] = async (work) => {
        setState({ busy: true, error: null });
        setState({ busy: false, error: await work(api).then(() => null, describe) });
        reloadAll(alertsApiOf);
    };
    return { ...state, run };
}

/** Reports that an alert was seen, as soon as the page is visible and has the focus. */
export function useSeen(entry: InboxEntry): void {
    const inbox = useInboxStore();
    useEffect(() => {
        const confirm = (): void => {
            if (document.visibilityState === "visible" && document.hasFocus()) inbox.confirm(entry, "seen");
        };
        confirm();
        addEventListener("focus", confirm);
        return () => removeEventListener("focus", confirm);
    }, [inbox, entry]);
}
