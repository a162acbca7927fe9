/** The API for evidence, the security log, access reviews and the deadlines of incidents. */
import type { MatrixClient } from "matrix-js-sdk";
import { sendToRecords } from "../compliance/api.ts";
import type { components, paths } from "./api.gen.ts";
import { segment, type ResponseOf } from "../openapi.ts";

export type Schemas = components["schemas"];

const PREFIX = "/_alphorn/v1/evidence";

/** The server takes at most this number of decisions in one request. */
const DECISIONS_MAX = 100;

function query(fields: Record<string, string | number | null>): `?${string}` {
    const given = Object.entries(fields).filter(([, value]) => value !== null);
    return `?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}`;
}

export class EvidenceApi {
    constructor(private readonly client: MatrixClient) {}

    report = (quarter: string, framework: Schemas["Framework"] | null) =>
        this.#call("GET", `/quarters/${segment(quarter)}${query({ framework })}`);
    export = (quarter: string, framework: Schemas["Framework"] | null, format: Schemas["Format"]) =>
        this.#call("POST", `/quarters/${segment(quarter)}/export`, { framework, format });
    declare = (quarter: string, id: string, text: string) =>
        this.#call("PUT", `/quarters/${segment(quarter)}/declarations/${segment(id)}`, { text });

    securityLog = (user_id: string | null, before: number | null) =>
        this.#call("GET", `/security-log${query({ user_id, before })}`);

    accessReview = () => this.#call("GET", "/access-review");
    decideRoles = async (all: readonly Schemas["RoleDecision"][]): Promise<void> => {
        for (let at = 0; at < all.length; at += DECISIONS_MAX)
            await this.#call("POST", "/access-review", { decisions: all.slice(at, at + DECISIONS_MAX) });
    };

    deadlines = (id: string) => this.#call("GET", `/incidents/${segment(id)}`);
    assess = (id: string, assessment: Schemas["IncidentAssessment"]) =>
        this.#call("PUT", `/incidents/${segment(id)}/assessment`, assessment);
    draft = (id: string, { regime, stage }: Schemas["Deadline"]) =>
        this.#call("GET", `/incidents/${segment(id)}/draft${query({ regime, stage })}`);
    recordReport = (id: string, report: Schemas["SentReport"]) =>
        this.#call("POST", `/incidents/${segment(id)}/reports`, report);

    async #call<Verb extends string, Path extends string>(
        method: Verb,
        path: Path,
        body?: unknown,
    ): Promise<ResponseOf<paths, Verb, `/_alphorn/v1/evidence${Path}`>> {
        return (await sendToRecords(this.client, method, PREFIX + path, body)).json();
    }
}
