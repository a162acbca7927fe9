/** The API for evidence, the security log, access reviews and the deadlines of incidents. */
import type { MatrixClient } from "matrix-js-sdk";
import { sendToRecords } from "../compliance/api.ts";
import { apiPath } from "../request.ts";
import type { components } from "./api.gen.ts";

export type Schemas = components["schemas"];

const PREFIX = "/_alphorn/v1/evidence";

/** The server takes at most this number of decisions in one request. */
const DECISIONS_MAX = 100;

function query(fields: Record<string, string | number | null>): string {
    const given = Object.entries(fields).filter(([, value]) => value !== null);
    return `?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}`;
}

export class EvidenceApi {
    constructor(private readonly client: MatrixClient) {}

    report = (quarter: string, framework: Schemas["Framework"] | null) =>
        this.#call<"Report">("GET", `/quarters/${quarter}${query({ framework })}`);
    export = (quarter: string, framework: Schemas["Framework"] | null, format: Schemas["Format"]) =>
        this.#call<"SignedReport">("POST", `/quarters/${quarter}/export`, { framework, format });
    declare = (quarter: string, id: string, text: string) =>
        this.#call("PUT", `/quarters/${quarter}/declarations/${id}`, { text });

    securityLog = (user_id: string | null, before: number | null) =>
        this.#call<"SecurityLogPage">("GET", `/security-log${query({ user_id, before })}`);

    accessReview = () => this.#call<"AccessReview">("GET", "/access-review");
    decideRoles = async (all: readonly Schemas["RoleDecision"][]): Promise<void> => {
        for (let at = 0; at < all.length; at += DECISIONS_MAX)
            await this.#call("POST", "/access-review", { decisions: all.slice(at, at + DECISIONS_MAX) });
    };

    deadlines = (id: string) => this.#call<"IncidentDeadlines">("GET", apiPath`/incidents/${id}`);
    assess = (id: string, assessment: Schemas["IncidentAssessment"]) =>
        this.#call("PUT", apiPath`/incidents/${id}/assessment`, assessment);
    draft = (id: string, { regime, stage }: Schemas["Deadline"]) =>
        this.#call<"Draft">("GET", apiPath`/incidents/${id}/draft` + query({ regime, stage }));
    recordReport = (id: string, report: Schemas["SentReport"]) =>
        this.#call("POST", apiPath`/incidents/${id}/reports`, report);

    async #call<Name extends keyof Schemas = "Empty">(
        method: string,
        path: string,
        body?: unknown,
    ): Promise<Schemas[Name]> {
        return (await sendToRecords(this.client, method, PREFIX + path, body)).json();
    }
}
