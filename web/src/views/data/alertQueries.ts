/** What several views load from the alerts API. Only views that are loaded on demand may import this. */
import type { AlertsApi } from "../../client/alerts/api.ts";
import { alertsApiOf } from "./useAlerts.ts";
import { useServerData, type ServerData } from "./useServerData.ts";

type Read = "duties" | "channels" | "templates" | "choices" | "incidentTemplates" | "rotas" | "preview";
type Loaded<Name extends Read> = ServerData<Awaited<ReturnType<AlertsApi[Name]>>>;

export const useDuties = (everyMs?: number): Loaded<"duties"> =>
    useServerData(alertsApiOf, ["duties"], (api) => api.duties(), everyMs);

export const useChannels = (everyMs?: number): Loaded<"channels"> =>
    useServerData(alertsApiOf, ["channels"], (api) => api.channels(), everyMs);

export const useTemplates = (): Loaded<"templates"> =>
    useServerData(alertsApiOf, ["templates"], (api) => api.templates());

export const useChoices = (): Loaded<"choices"> => useServerData(alertsApiOf, ["choices"], (api) => api.choices());

export const useIncidentTemplates = (): Loaded<"incidentTemplates"> =>
    useServerData(alertsApiOf, ["incident templates"], (api) => api.incidentTemplates());

export const useRotas = (everyMs?: number): Loaded<"rotas"> =>
    useServerData(alertsApiOf, ["rotas"], (api) => api.rotas(), everyMs);

export const useAudiencePreview = (audience: Parameters<AlertsApi["preview"]>[0]): Loaded<"preview"> =>
    useServerData(alertsApiOf, ["audience", audience], (api) => api.preview(audience));
