/** The API of the journal of archived rooms. */
import type { MatrixClient } from "matrix-js-sdk";
import { sendToRecords } from "../compliance/api.ts";
import type { components } from "./api.gen.ts";

export type JournalStatus = components["schemas"]["Status"];

export async function fetchJournalStatus(client: MatrixClient): Promise<JournalStatus> {
    return (await sendToRecords(client, "GET", "/_alphorn/v1/journal/status")).json();
}
