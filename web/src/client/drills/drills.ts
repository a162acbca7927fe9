/** Self-drills of a cluster, typed by the API's document. */
import type { AlphornClient } from "../client.ts";
import { request } from "../request.ts";
import type { components } from "./api.gen.ts";

const DRILLS_API = "/_alphorn/v1/drills";

type Schemas = components["schemas"];
export type DrillStatus = Schemas["Status"];
export type DrillKind = Schemas["Kind"];
export type KindStatus = Schemas["KindStatus"];
export type CurrentDrill = Schemas["CurrentDrill"];
export type DrillResult = Schemas["DrillResult"];
export type Unmet = Schemas["Unmet"];

export function fetchDrillStatus({ sdk }: AlphornClient): Promise<DrillStatus> {
    return request(sdk, "GET", "/status", undefined, undefined, DRILLS_API);
}

export function fetchReadiness({ sdk }: AlphornClient): Promise<Schemas["ReadinessList"]> {
    return request(sdk, "GET", "/readiness", undefined, undefined, DRILLS_API);
}

/** `terms` are those of the plan that the user has seen. */
export function approveDrill({ sdk }: AlphornClient, kind: DrillKind, terms: number): Promise<unknown> {
    return request(sdk, "POST", "/approve", { kind, terms }, undefined, DRILLS_API);
}

export function withdrawApproval({ sdk }: AlphornClient, kind: DrillKind): Promise<unknown> {
    return request(sdk, "POST", "/withdraw", { kind }, undefined, DRILLS_API);
}

export function stopDrill({ sdk }: AlphornClient): Promise<unknown> {
    return request(sdk, "POST", "/stop", {}, undefined, DRILLS_API);
}
