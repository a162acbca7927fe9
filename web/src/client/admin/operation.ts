/** What the nodes have measured, typed by the API's document. */
import type { AlphornClient } from "../client.ts";
import type { components } from "../operation/api.gen.ts";
import { request } from "../request.ts";

type Schemas = components["schemas"];
export type OperationReport = Schemas["Report"];
export type Figure = Schemas["Figure"];
export type StoragePlan = Schemas["StoragePlan"];

export function fetchOperationReport({ sdk }: AlphornClient): Promise<OperationReport> {
    return request(sdk, "GET", "/report", undefined, undefined, "/_alphorn/v1/operation");
}
