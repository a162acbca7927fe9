/** Loading from the integrations API. */
import { useMemo } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { IntegrationsApi } from "../../client/integrations/api.ts";
import { useClient } from "../ClientContext.ts";
import { reloadAll, useServerData, type DataKey, type ServerData } from "../data/useServerData.ts";

const REFRESH_MS = 5_000;

const apiOf = (client: AlphornClient): IntegrationsApi => new IntegrationsApi(client.sdk);

export const refresh = (): void => reloadAll(apiOf);

export function useIntegrationsApi(): IntegrationsApi {
    const client = useClient();
    return useMemo(() => apiOf(client), [client]);
}

/** Loads regularly, so that a first request shows up. */
export function useIntegrations<T>(key: DataKey, load: (api: IntegrationsApi) => Promise<T>): ServerData<T> {
    return useServerData(apiOf, key, load, REFRESH_MS);
}
