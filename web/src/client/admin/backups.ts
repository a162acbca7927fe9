/** The status of backups for administrators, typed by the API's document. */
import type { components } from "../backups/api.gen.ts";
import type { AlphornClient } from "../client.ts";
import { request } from "../request.ts";

const BACKUPS_API = "/_alphorn/admin/v1/backups";

type Schemas = components["schemas"];
export type BackupStatus = Schemas["Status"];
export type BackupPlan = Schemas["PlanSummary"];
export type Rehearsal = Schemas["Report"];

export function fetchBackupStatus({ sdk }: AlphornClient): Promise<BackupStatus> {
    return request(sdk, "GET", "/status", undefined, undefined, BACKUPS_API);
}

/** Lets a restored server open connections. */
export function unmuteServer({ sdk }: AlphornClient): Promise<unknown> {
    return request(sdk, "POST", "/unmute", {}, undefined, BACKUPS_API);
}
