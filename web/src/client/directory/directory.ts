/** The types of the API for LDAP and SCIM. It is a part of the administration API. */
import type { components } from "./api.gen.ts";

type Schemas = components["schemas"];
export type Source = Schemas["DirectorySource"];
export type Overview = Schemas["Overview"];
export type LdapState = Schemas["LdapState"];
export type ScimState = Schemas["ScimState"];
export type ScimToken = Schemas["Token"];
export type Report = Schemas["Report"];
export type Changes = Schemas["Changes"];
export type Problem = Schemas["Problem"];
export type ServerTest = Schemas["ServerTest"];
export type DirectoryGroup = Schemas["Group"];
export type Assignment = Omit<Schemas["Assignment"], "expires_at_ms">;

export const SOURCE_NAMES: Record<Source, string> = { ldap: "LDAP", scim: "SCIM" };

/** The server accepts this many assignments in one request. */
export const ASSIGNMENTS_PER_REQUEST = 200;

/** Completes a username to a user id of the server on which `ownId` is. */
export function toUserId(name: string, ownId: string): string {
    const text = name.trim().toLowerCase();
    return text.startsWith("@") ? text : `@${text}${ownId.slice(ownId.indexOf(":"))}`;
}

/** Reads lines with a name in the directory and a username here. Returns null if a line has something else. */
export function parseAssignments(text: string, source: Source, ownId: string): Assignment[] | null {
    const assignments: Assignment[] = [];
    for (const line of text.split("\n").filter((one) => one.trim() !== "")) {
        const [name, username, ...rest] = line.split(/[,;\t]/).map((part) => part.trim());
        if (!name || !username || rest.length > 0) return null;
        assignments.push({ source, kind: "person", name, target: toUserId(username, ownId) });
    }
    return assignments;
}

/** The body of a request that saves assignments. The server sets their expiry. */
export function assignmentsBody(list: Assignment[]): Schemas["Assignments"] {
    return { assignments: list.map((one) => ({ ...one, expires_at_ms: 0 })) };
}
