/** The API of the sealed archive. */
import type { MatrixClient } from "matrix-js-sdk";
import { sendToRecords } from "../compliance/api.ts";
import type { components } from "./api.gen.ts";

export type ArchiveSchemas = components["schemas"];

const PREFIX = "/_alphorn/v1/archive";

export async function fetchArchiveStatus(client: MatrixClient): Promise<ArchiveSchemas["ArchiveStatus"]> {
    return (await sendToRecords(client, "GET", `${PREFIX}/status`)).json();
}

export function recordShareProof(client: MatrixClient, proof: string): Promise<unknown> {
    return sendToRecords(client, "POST", `${PREFIX}/proofs`, { proof });
}
