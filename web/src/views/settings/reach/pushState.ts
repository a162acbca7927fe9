/** What the parts of the page know about the devices that receive pushes. */
import type { AlphornClient } from "../../../client/client.ts";
import { pushApi, type PushDevices } from "../../../client/notifications/pushDevices.ts";
import { useServerData, type ServerData } from "../../data/useServerData.ts";

const REFRESH_MS = 3_000;

export const IS_IPHONE =
    /iPhone|iPad/.test(navigator.userAgent) || (/Macintosh/.test(navigator.userAgent) && navigator.maxTouchPoints > 1);

const apiOf = ({ sdk }: AlphornClient): ReturnType<typeof pushApi> => pushApi(sdk);

export function usePushDevices(): ServerData<PushDevices> {
    return useServerData(apiOf, ["push devices"], (api) => api.devices(), REFRESH_MS);
}
