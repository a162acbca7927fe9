/** The requests of the first start. Each contains the code from the server's terminal. */
import { deriveNewPassword } from "./session/passwordProof.ts";
import { networkFetch } from "./network.ts";
import { logged, logFailure } from "../model/failureLog.ts";

/** Where an address leads. */
export type Reach = "here" | "elsewhere" | "no_answer" | "unknown_host" | "invalid";

export interface Suggestions {
    hostName: string;
    /** URLs of this server for other machines. */
    addresses: string[];
    /** Set in the configuration file. */
    publicBaseUrl: string | null;
    /** The configuration file names a certificate. */
    ownCertificate: boolean;
    passwordMin: number;
}

export interface Answers {
    organisation: string;
    serverName: string;
    address: string;
    certificate: { certificate: string; key: string } | null;
    /** The server obtains its certificate from Let's Encrypt. */
    acme: boolean;
    administrator: { name: string; password: string };
    /** The administrator gets the roles for alerts. */
    sendsAlerts: boolean;
}

export interface Finished {
    serverName: string;
    url: string;
    /** A registration token. */
    invitation: string;
    authorityPem: string | null;
}

/** An answer that the server refuses. `field` names it as in the API. */
export class WrongAnswer extends Error {
    readonly field: string;
    constructor(field: string, message: string) {
        super(message);
        this.field = field;
    }
}

const text = (value: unknown): string => (typeof value === "string" ? value : "");

async function post(request: string, body: object): Promise<Record<string, unknown>> {
    let response: Response;
    try {
        response = await networkFetch(`/_alphorn/v1/setup/${request}`, {
            method: "POST",
            headers: { "content-type": "application/json" },
            body: JSON.stringify(body),
        });
    } catch (error) {
        logFailure("setup", error);
        throw new WrongAnswer("connection", "no answer");
    }
    const answer = (await response.json().catch(() => ({}))) as Record<string, unknown>;
    if (!response.ok) throw new WrongAnswer(text(answer.field), text(answer.error));
    return answer;
}

export async function beginSetup(code: string): Promise<Suggestions> {
    const answer = await post("begin", { code });
    const addresses: unknown[] = Array.isArray(answer.addresses) ? answer.addresses : [];
    return {
        hostName: text(answer.host_name),
        addresses: addresses.map(text).filter((one) => one !== ""),
        publicBaseUrl: text(answer.public_base_url) || null,
        ownCertificate: answer.own_certificate === true,
        passwordMin: Number(answer.password_length_min) || 8,
    };
}

export async function checkAddress(code: string, url: string): Promise<Reach> {
    return text((await post("address", { code, url })).result) as Reach;
}

export async function finishSetup(code: string, answers: Answers, language: string): Promise<Finished> {
    const done = await post("finish", {
        code,
        answers: {
            server_name: answers.serverName,
            organisation: answers.organisation,
            public_base_url: answers.address,
            ...(answers.certificate ? { certificate: answers.certificate } : {}),
            acme: answers.acme,
            administrator: {
                name: answers.administrator.name,
                password: (await deriveNewPassword(answers.administrator.password)).sent,
            },
            no_alert_roles: !answers.sendsAlerts,
            language,
        },
    });
    return {
        serverName: text(done.server_name),
        url: text(done.url),
        invitation: text(done.invitation),
        authorityPem: text(done.authority_pem) || null,
    };
}

/** Waits until the server has started with its new name. False if it does not answer, for example because the browser
 * does not trust the new certificate yet. */
export async function serverStarted(patienceMs: number): Promise<boolean> {
    const end = Date.now() + patienceMs;
    while (Date.now() < end) {
        const response = await networkFetch("/ready", { cache: "no-store" }).catch(logged("setup", null));
        if (response?.ok) return true;
        await new Promise((resolve) => setTimeout(resolve, 500));
    }
    return false;
}
