/** What every user needs to know about records: their own roles, and the classes of rooms. */
import type { MatrixClient } from "matrix-js-sdk";
import { WritableStore } from "../../model/store.ts";
import { apiPath, request } from "../request.ts";
import { fetchServerLifetimes, serverLifetimes } from "../events/messageLifetime.ts";
import type { components } from "./api.gen.ts";
import { logged } from "../../model/failureLog.ts";

export type Schemas = components["schemas"];

export const PREFIX = "/_alphorn/v1/compliance";

/** Null until the server has answered. */
export const complianceRoles = new WritableStore<Schemas["ComplianceRoles"] | null>(null);

/** From the least strict to the strictest. */
export const classes = new WritableStore<readonly Schemas["ListedClass"][]>([]);

/** The classes of the rooms that were opened, by room id. */
export const roomClasses = new WritableStore<Readonly<Record<string, Schemas["RoomClass"]>>>({});

/** The sealed archive. Null if the server has none, or has not answered. */
export const archive = new WritableStore<Schemas["ArchiveSummary"] | null>(null);

/** Whether a user is the archive's account or the supervisor. */
export const isArchiveAccount = (summary: Schemas["ArchiveSummary"] | null, userId: string): boolean =>
    summary?.user_id === userId || summary?.supervisor_id === userId;

/** Returns null if the server does not answer. */
function get<T>(client: MatrixClient, path: string): Promise<T | null> {
    return request<T>(client, "GET", path, undefined, undefined, PREFIX).catch(logged("status", null));
}

function update<T>(store: WritableStore<T>, value: T | null | undefined): void {
    if (value && JSON.stringify(value) !== JSON.stringify(store.getSnapshot())) store.set(value);
}

export async function fetchComplianceRoles(client: MatrixClient): Promise<void> {
    update(complianceRoles, await get<Schemas["ComplianceRoles"]>(client, "/me"));
}

export async function fetchClasses(client: MatrixClient): Promise<void> {
    const found = await get<Schemas["ClassList"]>(client, "/classes");
    update(classes, found?.classes);
    update(archive, found?.archive);
}

export async function fetchRoomClass(client: MatrixClient, roomId: string): Promise<void> {
    const found = await get<Schemas["RoomClass"]>(client, apiPath`/rooms/${roomId}/class`);
    if (!found) return;
    update(archive, found.archive);
    update(roomClasses, { ...roomClasses.getSnapshot(), [roomId]: found });
    const known = serverLifetimes.getSnapshot().byClass?.[roomId] ?? null;
    if ((found.class?.lifetime_ms ?? null) !== known) await fetchServerLifetimes(client);
}
