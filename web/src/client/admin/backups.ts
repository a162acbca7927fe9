/** The status of backups for administrators, typed by the API's document. */
import { MatrixError, Method } from "matrix-js-sdk";
import type { components } from "../backups/api.gen.ts";
import type { AlphornClient } from "../client.ts";
import { request } from "../request.ts";

const BACKUPS_API = "/_alphorn/admin/v1/backups";

type Schemas = components["schemas"];
export type BackupStatus = Schemas["Status"];
export type BackupPlan = Schemas["PlanSummary"];
export type RecoverySheet = Schemas["RecoverySheet"];
export type Rehearsal = Schemas["Report"];

export function fetchBackupStatus({ sdk }: AlphornClient): Promise<BackupStatus> {
    return request(sdk, "GET", "/status", undefined, undefined, BACKUPS_API);
}

/** Creates the keys of the first plan. Nothing changes until `startBackups`. */
export function createRecoverySheet({ sdk }: AlphornClient): Promise<RecoverySheet> {
    return sdk.http.authedRequest(Method.Post, "/recovery-sheet", undefined, {}, { prefix: BACKUPS_API });
}

/** The server's own words for a refused sheet, which name the folder and the cause. */
export function causeOfRefusal(error: unknown): string | undefined {
    return error instanceof MatrixError && error.httpStatus === 400 ? error.data.error : undefined;
}

export function startBackups({ sdk }: AlphornClient, { ticket }: RecoverySheet): Promise<unknown> {
    return request(sdk, "POST", "/start", { ticket }, undefined, BACKUPS_API);
}

/** Lets a restored server open connections. */
export function unmuteServer({ sdk }: AlphornClient): Promise<unknown> {
    return request(sdk, "POST", "/unmute", {}, undefined, BACKUPS_API);
}
