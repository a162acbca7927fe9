/** What the nodes have measured, typed by the API's document. */
import type { AlphornClient } from "../client.ts";
import type { components } from "../operation/api.gen.ts";
import { request } from "../request.ts";

type Schemas = components["schemas"];
export type OperationReport = Schemas["Report"];
export type Figure = Schemas["Figure"];
export type StoragePlan = Schemas["StoragePlan"];
export type Finding = Schemas["Finding"];
export type Service = Schemas["Service"];

const API = "/_alphorn/v1/operation";

export function fetchOperationReport({ sdk }: AlphornClient): Promise<OperationReport> {
    return request(sdk, "GET", "/report", undefined, undefined, API);
}

export async function fetchFindings({ sdk }: AlphornClient): Promise<Finding[]> {
    return (await request<Schemas["Findings"]>(sdk, "GET", "/checks", undefined, undefined, API)).findings;
}

export function acceptGap({ sdk }: AlphornClient, body: Schemas["Acceptance"]): Promise<unknown> {
    return request(sdk, "PUT", "/checks/acceptance", body, undefined, API);
}

export function locateService({ sdk }: AlphornClient, body: Schemas["Location"]): Promise<unknown> {
    return request(sdk, "PUT", "/checks/location", body, undefined, API);
}
