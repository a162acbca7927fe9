/** Person files and erasure, typed by the API's document. */
import type { AlphornClient } from "../client.ts";
import { apiPath, request } from "../request.ts";
import type { components } from "./api.gen.ts";

const PRIVACY_API = "/_alphorn/v1/privacy";

type Schemas = components["schemas"];
export type Category = Schemas["Category"];
export type CategoryCount = Schemas["CategoryCount"];
export type Summary = Schemas["Summary"];
export type FileEntry = Schemas["FileEntry"];
export type FilePage = Schemas["FilePage"];
export type Preview = Schemas["Preview"];
export type Erasure = Schemas["ErasureStatus"];
export type FoundPerson = Schemas["FoundPerson"];

function get<T>({ sdk }: AlphornClient, path: string, query?: Record<string, string | number | undefined>): Promise<T> {
    return request(sdk, "GET", path, undefined, query, PRIVACY_API);
}

export function fetchSummary(client: AlphornClient, userId: string): Promise<Summary> {
    return get(client, apiPath`/people/${userId}`);
}

export function fetchFilePage(client: AlphornClient, userId: string, from: string | undefined): Promise<FilePage> {
    return get(client, apiPath`/people/${userId}/file`, { from });
}

export async function findPeople(client: AlphornClient, search: string): Promise<FoundPerson[]> {
    return (await get<Schemas["FoundPeople"]>(client, "/people", { search })).people;
}

export function fetchPreview(client: AlphornClient, userId: string): Promise<Preview> {
    return get(client, apiPath`/people/${userId}/erasure`);
}

export function erasePerson({ sdk }: AlphornClient, userId: string, reason: string): Promise<Preview> {
    return request(sdk, "POST", apiPath`/people/${userId}/erasure`, { reason }, undefined, PRIVACY_API);
}

/** All erasures, newest first. */
export async function fetchErasures(client: AlphornClient): Promise<Erasure[]> {
    const all: Erasure[] = [];
    let from: number | undefined;
    do {
        const page = await get<Schemas["ErasureList"]>(client, "/erasures", { from });
        all.push(...page.erasures);
        from = page.next ?? undefined;
    } while (from !== undefined);
    return all.reverse();
}
