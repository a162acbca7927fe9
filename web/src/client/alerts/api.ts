/** The alerts API, typed by its OpenAPI document. */
import { Failure, failureOf, toFailure } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import type { components, paths } from "./api.gen.ts";
import { segment, type ResponseOf } from "../openapi.ts";
import { withDeadline } from "./deadline.ts";

export type Schemas = components["schemas"];
export type Board = Schemas["Board"];
export type CopiedSite = Schemas["CopiedSite"];
export type InboxEntry = Schemas["InboxEntry"];
export type Plan = Schemas["Plan"];
export type Recipient = Schemas["RecipientDetails"];
export type Roles = Schemas["Roles"];
export type Severity = Schemas["Severity"];
export type Step = Schemas["Step"];
export type Summary = Schemas["Summary"];
export type Target = Schemas["Target"];
export type Template = Schemas["Template"];

/** The longest update, location or closing note. */
export const NOTE_CHARS_MAX = 300;

/** A request that is invalid, or does not fit the state of an alert. The message is that of the server. */
export class Rejection extends Error {
    isConflict = false;
    /** The server's `io.alphorn.reason`. */
    reason: unknown;
}

/** How long a request that alerts people is repeated. After that, its sender decides whether it is still right. */
const ALERTING_LIMIT_MS = 15_000;

export const isFromSource = (alert: Summary): boolean => alert.sender.user_id.startsWith("source:");

const pageQuery = (from: number | null): string => (from ? `from=${from}` : "");
const timeQuery = (doneAt?: number): "" | `?${string}` => (doneAt === undefined ? "" : `?done_at=${doneAt}`);
const cutOffQuery = (site?: string): "" | `?${string}` => (site ? `?cut_off=${encodeURIComponent(site)}` : "");
const daysQuery = (from: string, days = 7): string => `days=${days}${from && `&from=${from}`}`;

export class AlertsApi {
    constructor(
        private readonly token: () => string | null,
        private readonly signal?: AbortSignal,
    ) {}

    /** The same API, whose requests end with `signal`. */
    until(signal: AbortSignal): AlertsApi {
        return new AlertsApi(this.token, signal);
    }

    inbox = () => this.#call("GET", "/inbox");
    answer = (id: string, choice: number, doneAt?: number) =>
        this.#call("PUT", `/${segment(id)}/answer${timeQuery(doneAt)}`, { choice });
    confirmReceipt = (id: string, seen: boolean) => this.#call("PUT", `/${segment(id)}/receipt`, { seen });
    reportSound = (id: string, isBlocked: boolean) =>
        this.#call("PUT", `/${segment(id)}/receipt`, { seen: false, sound_blocked: isBlocked });
    setLocation = (id: string, text: string) => this.#call("PUT", `/${segment(id)}/location`, { text });
    recording = (id: string) => this.#call("GET", `/${segment(id)}/recording`);
    entry = (query: URLSearchParams) => this.#call("GET", `/entry?${query}`);
    openEntry = (opening: Schemas["NewOpening"]) => this.#call("PUT", "/entry", opening);
    addEntryGroups = (groups: string[]) => this.#call("POST", "/entry/groups", { groups });
    closeEntry = () => this.#call("DELETE", "/entry");
    createEntryLink = (user: string) => this.#call("POST", `/entry/people/${segment(user)}/link`);
    contact = () => this.#call("GET", "/contact");
    setContact = (contact: Schemas["Contact"]) => this.#call("PUT", "/contact", contact);

    raise = (alert: Schemas["NewAlert"]) => this.#callNow("POST", "", alert);
    update = (id: string, update: Schemas["AlertUpdate"]) => this.#callNow("POST", `/${segment(id)}/updates`, update);
    escalate = (id: string, taken: number) => this.#callNow("POST", `/${segment(id)}/escalate`, { steps_taken: taken });
    close = (id: string, how: "end" | "withdraw", note: string) =>
        this.#callNow("POST", `/${segment(id)}/${segment(how)}`, { note });
    openMeeting = (id: string) => this.#call("POST", `/${segment(id)}/meeting`, {});
    openIncidentMeeting = (id: string) => this.#call("POST", `/incidents/${segment(id)}/meeting`, {});
    answerFor = (id: string, user: string, answer: Schemas["RelayedAnswer"]) =>
        this.#call("PUT", `/${segment(id)}/answers/${segment(user)}`, answer);

    list = (closed: boolean, from?: number) => this.#call("GET", `?closed=${closed}${from ? `&from=${from}` : ""}`);
    board = (id: string) => this.#call("GET", `/${segment(id)}`);
    recipients = (id: string, query: Record<string, string>) =>
        this.#call("GET", `/${segment(id)}/recipients?${new URLSearchParams(query)}`);
    report = async (id: string) => (await this.#send("GET", `/${segment(id)}/report`)).text();

    templates = () => this.#call("GET", "/templates");
    saveTemplate = (id: string, plan: Plan) =>
        this.#call("PUT", `/templates/${segment(id)}?translations_checked=true`, plan);
    deleteTemplate = (id: string) => this.#call("DELETE", `/templates/${segment(id)}`);
    speech = (plan: Plan) => this.#call("POST", "/speech", { plan });
    choices = () => this.#call("GET", "/audiences");
    copiedSites = () => this.#call("GET", "/sites");
    remoteChoices = () => this.#call("GET", "/audiences/remote");
    preview = (audience: Schemas["Audience"]) => this.#call("POST", "/audiences/preview", audience);

    setRoles = (user: string, roles: Roles) => this.#call("PUT", `/roles/${segment(user)}`, roles);
    confirmRoles = (user: string, roles: Roles) => this.#call("POST", `/roles/${segment(user)}/confirm`, roles);
    channels = () => this.#call("GET", "/channels");
    testChannel = (channel: string) => this.#call("POST", `/channels/${segment(channel)}/test`);

    providers = () => this.#call("GET", "/providers");
    saveMailServer = (settings: Schemas["MailServerSettings"], testTo: string) =>
        this.#call("PUT", "/providers/email", { settings, test_to: testTo });
    saveSmsGateway = (settings: Schemas["SmsGatewaySettings"], testTo: string) =>
        this.#call("PUT", "/providers/sms", { settings, test_to: testTo });
    removeProvider = (channel: "email" | "sms") => this.#call("DELETE", `/providers/${channel}`);

    phoneSystem = () => this.#call("GET", "/phone_system");
    savePhoneSystem = (settings: Schemas["SipSettings"]) => this.#call("PUT", "/phone_system", settings);
    removePhoneSystem = () => this.#call("DELETE", "/phone_system");
    makeTestCall = (number: string) => this.#call("POST", "/phone_system/test", { number });

    desktops = () => this.#call("GET", "/desktops");
    pairDesktop = (id: string, name: string) => this.#call("PUT", `/desktops/${segment(id)}`, { name });
    removeDesktop = (id: string) => this.#call("DELETE", `/desktops/${segment(id)}`);
    places = () => this.#call("GET", "/places");
    savePlace = (id: string, place: Schemas["Place"]) => this.#call("PUT", `/places/${segment(id)}`, place);
    deletePlace = (id: string) => this.#call("DELETE", `/places/${segment(id)}`);
    linkPlace = (id: string) => this.#call("POST", `/places/${segment(id)}/link`, {});

    folder = () => this.#call("GET", "/folder");
    reportFolderCopy = (copy: Schemas["FolderCopy"]) => this.#call("PUT", "/folder/copy", copy);
    folderCoverage = () => this.#call("GET", "/folder/coverage");
    folderItems = () => this.#call("GET", "/folder/items");
    publishFolderItem = (id: string, item: Schemas["FolderItem"]) =>
        this.#call("PUT", `/folder/items/${segment(id)}`, item);
    withdrawFolderItem = (id: string) => this.#call("DELETE", `/folder/items/${segment(id)}`);

    readiness = () => this.#call("GET", "/readiness");
    sendTest = () => this.#callNow("POST", "/readiness/test");
    scheduleTests = (firstAt: number | null, isRehearsal = false) =>
        this.#call("PUT", "/readiness/schedule", { first_at: firstAt, without_internet: isRehearsal });
    rehearseOutage = (cutOff?: string) => this.#callNow("POST", `/readiness/rehearsal${cutOffQuery(cutOff)}`);
    lastRehearsal = () => this.#call("GET", "/readiness/rehearsal");
    reachWithoutInternet = () => this.#call("GET", "/readiness/without-internet");
    addStandardTemplates = (language: string) => this.#call("POST", "/readiness/templates", { language });

    rotas = () => this.#call("GET", "/rotas");
    rota = (id: string, from: string, days?: number) =>
        this.#call("GET", `/rotas/${segment(id)}?${daysQuery(from, days)}`);
    previewRota = (id: string, rota: Schemas["Rota"], from: string) =>
        this.#call("POST", `/rotas/${segment(id)}/preview?${daysQuery(from)}`, rota);
    saveRota = (id: string, rota: Schemas["Rota"]) => this.#call("PUT", `/rotas/${segment(id)}`, rota);
    deleteRota = (id: string) => this.#call("DELETE", `/rotas/${segment(id)}`);
    previewRoster = (id: string, roster: RosterRequest) =>
        this.#call("POST", `/rotas/${segment(id)}/roster/preview`, roster);
    importRoster = (id: string, roster: RosterRequest) => this.#call("PUT", `/rotas/${segment(id)}/roster`, roster);
    removeRoster = (id: string) => this.#call("DELETE", `/rotas/${segment(id)}/roster`);
    setNote = (id: string, text: string) => this.#call("PUT", `/rotas/${segment(id)}/note`, { text });
    addOverride = (rota: string, id: string, change: Schemas["NewOverride"]) =>
        this.#call("PUT", `/rotas/${segment(rota)}/overrides/${segment(id)}`, change);
    removeOverride = (rota: string, id: string) =>
        this.#call("DELETE", `/rotas/${segment(rota)}/overrides/${segment(id)}`);
    askSwap = (rota: string, id: string, swap: Schemas["NewSwap"]) =>
        this.#call("PUT", `/rotas/${segment(rota)}/swaps/${segment(id)}`, swap);
    acceptSwap = (rota: string, id: string) =>
        this.#call("POST", `/rotas/${segment(rota)}/swaps/${segment(id)}/accept`);
    cancelSwap = (rota: string, id: string) => this.#call("DELETE", `/rotas/${segment(rota)}/swaps/${segment(id)}`);
    duties = () => this.#call("GET", "/duties");
    acceptHandover = (rota: string) => this.#call("POST", `/rotas/${segment(rota)}/handover`);
    stepIn = (rota: string) => this.#call("POST", `/rotas/${segment(rota)}/step_in`);
    openChat = (rota: string) => this.#call("POST", `/rotas/${segment(rota)}/chats`);
    finishQuestion = (rota: string, room: string, eventId: string) =>
        this.#call("POST", `/rotas/${segment(rota)}/chats/${segment(room)}/done`, { event_id: eventId });
    alertAboutQuestion = (rota: string, room: string) =>
        this.#callNow("POST", `/rotas/${segment(rota)}/chats/${segment(room)}/alert`);
    createCalendar = () => this.#call("POST", "/calendar");
    revokeCalendar = () => this.#call("DELETE", "/calendar");

    problems = () => this.#call("GET", "/problems");
    takeProblem = (alert: string) => this.#call("POST", `/problems/${segment(alert)}/take`);
    closeProblem = (alert: string, note: string) => this.#call("POST", `/problems/${segment(alert)}/close`, { note });
    pauseSource = (id: string, pause: Schemas["NewPause"]) => this.#call("PUT", `/sources/${segment(id)}/pause`, pause);
    resumeSource = (id: string) => this.#call("DELETE", `/sources/${segment(id)}/pause`);
    sources = () => this.#call("GET", "/sources");
    signals = (id: string) => this.#call("GET", `/sources/${segment(id)}/history`);
    sourceInbox = (id: string) => this.#call("GET", `/sources/${segment(id)}/inbox`);
    proposeRule = (source: string, example: Schemas["RuleExample"]) =>
        this.#call("POST", `/sources/${segment(source)}/rule_proposal`, example);
    previewRule = (source: string, id: string, rule: Schemas["SourceRule"]) =>
        this.#call("POST", `/sources/${segment(source)}/rules/${segment(id)}/preview`, rule);
    saveRule = (source: string, id: string, rule: Schemas["SourceRule"]) =>
        this.#call("PUT", `/sources/${segment(source)}/rules/${segment(id)}`, rule);
    deleteRule = (source: string, id: string) =>
        this.#call("DELETE", `/sources/${segment(source)}/rules/${segment(id)}`);
    signalsOfAlert = (id: string) => this.#call("GET", `/${segment(id)}/signals`);
    saveSource = (id: string, source: Schemas["Source"], renew: boolean) =>
        this.#call("PUT", `/sources/${segment(id)}?renew=${renew}`, source);
    mailIntake = () => this.#call("GET", "/mail_intake");
    saveMailIntake = (settings: Schemas["MailSettings"]) => this.#call("PUT", "/mail_intake", settings);
    stopMailIntake = () => this.#call("DELETE", "/mail_intake");
    deleteSource = (id: string) => this.#call("DELETE", `/sources/${segment(id)}`);
    webhooks = () => this.#call("GET", "/webhooks");
    saveWebhook = (id: string, webhook: Schemas["Webhook"], renew: boolean) =>
        this.#call("PUT", `/webhooks/${segment(id)}?renew=${renew}`, webhook);
    testWebhook = (id: string) => this.#call("POST", `/webhooks/${segment(id)}/test`);
    deleteWebhook = (id: string) => this.#call("DELETE", `/webhooks/${segment(id)}`);

    incidents = (closed: boolean, from: number | null) =>
        this.#call("GET", `/incidents?closed=${closed}&${pageQuery(from)}`);
    incident = (id: string, from: number | null) => this.#call("GET", `/incidents/${segment(id)}?${pageQuery(from)}`);
    openIncident = (id: string, incident: Schemas["NewIncident"]) =>
        this.#callNow("PUT", `/incidents/${segment(id)}`, incident);
    changeIncident = (id: string, transaction: string, change: Schemas["IncidentChange"], doneAt?: number) =>
        this.#call("PUT", `/incidents/${segment(id)}/entries/${segment(transaction)}${timeQuery(doneAt)}`, change);
    incidentTemplates = () => this.#call("GET", "/incident_templates");
    saveIncidentTemplate = (id: string, template: Schemas["IncidentTemplate"]) =>
        this.#call("PUT", `/incident_templates/${segment(id)}`, template);
    deleteIncidentTemplate = (id: string) => this.#call("DELETE", `/incident_templates/${segment(id)}`);
    reportKey = () => this.#call("GET", "/report_key");

    capSources = () => this.#call("GET", "/cap/sources");
    saveCapSource = (id: string, source: Schemas["CapSource"], renew: boolean) =>
        this.#call("PUT", `/cap/sources/${segment(id)}?renew=${renew}`, source);
    deleteCapSource = (id: string) => this.#call("DELETE", `/cap/sources/${segment(id)}`);
    warnings = (from: number | null) => this.#call("GET", `/cap/warnings?${pageQuery(from)}`);
    decideWarning = (id: string, release: boolean) =>
        this.#callNow("PUT", `/cap/warnings/${segment(id)}/decision`, { release });
    capFile = async (id: string, cancel: boolean) =>
        (await this.#send("GET", `/${segment(id)}/cap?cancel=${cancel}`)).text();

    /** The signature covers the byte order mark, which `Response.text` would remove. */
    async incidentReport(id: string, format: string): Promise<string> {
        const response = await this.#send("GET", `/incidents/${segment(id)}/report?format=${segment(format)}`);
        return new TextDecoder("utf-8", { ignoreBOM: true }).decode(await response.arrayBuffer());
    }

    async allRecipients(id: string, from = ""): Promise<Recipient[]> {
        const { recipients, next } = await this.recipients(id, { from });
        return next ? [...recipients, ...(await this.allRecipients(id, next))] : recipients;
    }

    async allRoleHolders(from = ""): Promise<Schemas["RoleHolder"][]> {
        const { holders, next } = await this.#call("GET", `/roles?from=${segment(from)}`);
        return next ? [...holders, ...(await this.allRoleHolders(next))] : holders;
    }

    /** For requests that alert people, which must not go out late. */
    #callNow<Method extends string, Path extends string>(method: Method, path: Path, body?: unknown) {
        return withDeadline(ALERTING_LIMIT_MS, (signal) => this.until(signal).#call(method, path, body));
    }

    async #call<Method extends string, Path extends string>(
        method: Method,
        path: Path,
        body?: unknown,
    ): Promise<ResponseOf<paths, Method, `/_alphorn/v1/alerts${Path}`>> {
        return (await this.#send(method, path, body)).json();
    }

    async #send(method: string, path: string, body?: unknown): Promise<Response> {
        const response = await networkFetch(`${baseUrl()}/_alphorn/v1/alerts${path}`, {
            method,
            signal: this.signal,
            headers: { Authorization: `Bearer ${this.token()}`, "Content-Type": "application/json" },
            body: method === "GET" ? undefined : JSON.stringify(body ?? {}),
        }).catch((error) => Promise.reject(toFailure(error)));
        if (response.ok) return response;
        if (response.status >= 502 && response.status <= 504) throw new Failure("offline");
        const refusal = (await response.json().catch(() => ({}))) as Partial<Schemas["Refusal"]> & {
            "io.alphorn.reason"?: unknown;
        };
        const reason = refusal["io.alphorn.reason"];
        const isConflict = response.status === 409;
        if (response.status === 400 || isConflict)
            throw Object.assign(new Rejection(refusal.error, { cause: refusal.errcode }), { isConflict, reason });
        throw failureOf(refusal.errcode, refusal.retry_after_ms, reason);
    }
}

/** The server fills in what a layout lacks. */
export type RosterRequest = Partial<Omit<Schemas["RosterImport"], "layouts">> & {
    layouts?: Partial<Schemas["SheetLayout"]>[];
};
