/** The state of federation for administrators, typed by the API's document. */
import type { AlphornClient } from "../client.ts";
import type { components } from "../federation/api.gen.ts";
import { apiPath, request } from "../request.ts";
import { FEDERATION_API } from "../sites.ts";

type Schemas = components["schemas"];
export type FederationStatus = Schemas["Status"];
export type SiteStatus = Schemas["SiteStatus"];

export function fetchFederationStatus({ sdk }: AlphornClient): Promise<FederationStatus> {
    return request(sdk, "GET", "/status", undefined, undefined, FEDERATION_API);
}

/** Resolves the state of a room again. */
export function repairRoom({ sdk }: AlphornClient, roomId: string): Promise<Schemas["Repair"]> {
    return request(sdk, "POST", apiPath`/rooms/${roomId}/repair`, {}, undefined, FEDERATION_API);
}
