/** The alerts API, typed by its OpenAPI document. */
import { Failure, failureOf, toFailure } from "../failures.ts";
import { baseUrl, networkFetch } from "../network.ts";
import { apiPath } from "../request.ts";
import type { components } from "./api.gen.ts";

export type Schemas = components["schemas"];
export type Board = Schemas["Board"];
export type InboxEntry = Schemas["InboxEntry"];
export type Plan = Schemas["Plan"];
export type Recipient = Schemas["RecipientDetails"];
export type Roles = Schemas["Roles"];
export type Severity = Schemas["Severity"];
export type Step = Schemas["Step"];
export type Summary = Schemas["Summary"];
export type Target = Schemas["Target"];
export type Template = Schemas["Template"];

/** A request that is invalid, or does not fit the state of an alert. The message is that of the server. */
export class Rejection extends Error {}

export const isFromSource = (alert: Summary): boolean => alert.sender.user_id.startsWith("source:");

const pageQuery = (from: number | null): string => (from ? `from=${from}` : "");
const daysQuery = (from: string, days = 7): string => `?days=${days}${from && `&from=${from}`}`;

export class AlertsApi {
    constructor(private readonly token: () => string | null) {}

    inbox = () => this.#call<"Inbox">("GET", "/inbox");
    answer = (id: string, choice: number) => this.#call("PUT", apiPath`/${id}/answer`, { choice });
    confirmReceipt = (id: string, seen: boolean) => this.#call("PUT", apiPath`/${id}/receipt`, { seen });
    reportSound = (id: string, isBlocked: boolean) =>
        this.#call("PUT", apiPath`/${id}/receipt`, { seen: false, sound_blocked: isBlocked });
    contact = () => this.#call<"Addresses">("GET", "/contact");
    setContact = (contact: Schemas["Contact"]) => this.#call("PUT", "/contact", contact);

    raise = (alert: Schemas["NewAlert"]) => this.#call<"AlertId">("POST", "", alert);
    escalate = (id: string, taken: number) => this.#call("POST", apiPath`/${id}/escalate`, { steps_taken: taken });
    close = (id: string, how: "end" | "withdraw", note: string) => this.#call("POST", apiPath`/${id}/${how}`, { note });
    openMeeting = (id: string) => this.#call<"MeetingLink">("POST", apiPath`/${id}/meeting`, {});
    openIncidentMeeting = (id: string) => this.#call<"MeetingLink">("POST", apiPath`/incidents/${id}/meeting`, {});
    answerFor = (id: string, user: string, answer: Schemas["RelayedAnswer"]) =>
        this.#call("PUT", apiPath`/${id}/answers/${user}`, answer);

    list = (closed: boolean, from?: number) =>
        this.#call<"AlertList">("GET", `?closed=${closed}${from ? `&from=${from}` : ""}`);
    board = (id: string) => this.#call<"Board">("GET", apiPath`/${id}`);
    recipients = (id: string, query: Record<string, string>) =>
        this.#call<"RecipientList">("GET", `${apiPath`/${id}/recipients`}?${new URLSearchParams(query)}`);
    report = async (id: string) => (await this.#send("GET", apiPath`/${id}/report`)).text();

    templates = () => this.#call<"TemplateList">("GET", "/templates");
    saveTemplate = (id: string, plan: Plan) => this.#call("PUT", apiPath`/templates/${id}`, plan);
    deleteTemplate = (id: string) => this.#call("DELETE", apiPath`/templates/${id}`);
    choices = () => this.#call<"Choices">("GET", "/audiences");
    remoteChoices = () => this.#call<"RemoteChoices">("GET", "/audiences/remote");
    preview = (audience: Schemas["Audience"]) => this.#call<"Preview">("POST", "/audiences/preview", audience);

    setRoles = (user: string, roles: Roles) => this.#call("PUT", apiPath`/roles/${user}`, roles);
    confirmRoles = (user: string, roles: Roles) => this.#call("POST", apiPath`/roles/${user}/confirm`, roles);
    channels = () => this.#call<"ChannelList">("GET", "/channels");
    testChannel = (channel: string) => this.#call<"ChannelStatus">("POST", apiPath`/channels/${channel}/test`);

    phoneSystem = () => this.#call<"PhoneSystemState">("GET", "/phone_system");
    savePhoneSystem = (settings: Schemas["SipSettings"]) =>
        this.#call<"PhoneSystemState">("PUT", "/phone_system", settings);
    removePhoneSystem = () => this.#call("DELETE", "/phone_system");
    makeTestCall = (number: string) => this.#call<"TestCallResult">("POST", "/phone_system/test", { number });

    desktops = () => this.#call<"DesktopList">("GET", "/desktops");
    pairDesktop = (id: string, name: string) => this.#call("PUT", apiPath`/desktops/${id}`, { name });
    removeDesktop = (id: string) => this.#call("DELETE", apiPath`/desktops/${id}`);
    places = () => this.#call<"PlaceList">("GET", "/places");
    savePlace = (id: string, place: Schemas["Place"]) => this.#call("PUT", apiPath`/places/${id}`, place);
    deletePlace = (id: string) => this.#call("DELETE", apiPath`/places/${id}`);
    linkPlace = (id: string) => this.#call<"PlaceKey">("POST", apiPath`/places/${id}/link`, {});

    readiness = () => this.#call<"Readiness">("GET", "/readiness");
    sendTest = () => this.#call<"SentTest">("POST", "/readiness/test");
    scheduleTests = (firstAt: number | null, isRehearsal = false) =>
        this.#call("PUT", "/readiness/schedule", { first_at: firstAt, without_internet: isRehearsal });
    rehearseOutage = () => this.#call<"SentTest">("POST", "/readiness/rehearsal");
    lastRehearsal = () => this.#call<"Rehearsal">("GET", "/readiness/rehearsal");
    reachWithoutInternet = () => this.#call<"OutageReach">("GET", "/readiness/without-internet");
    addStandardTemplates = (language: string) => this.#call("POST", "/readiness/templates", { language });

    rotas = () => this.#call<"RotaList">("GET", "/rotas");
    rota = (id: string, from: string, days?: number) =>
        this.#call<"Schedule">("GET", apiPath`/rotas/${id}` + daysQuery(from, days));
    previewRota = (id: string, rota: Schemas["Rota"], from: string) =>
        this.#call<"Schedule">("POST", apiPath`/rotas/${id}/preview` + daysQuery(from), rota);
    saveRota = (id: string, rota: Schemas["Rota"]) => this.#call("PUT", apiPath`/rotas/${id}`, rota);
    deleteRota = (id: string) => this.#call("DELETE", apiPath`/rotas/${id}`);
    setNote = (id: string, text: string) => this.#call("PUT", apiPath`/rotas/${id}/note`, { text });
    addOverride = (rota: string, id: string, change: Schemas["NewOverride"]) =>
        this.#call("PUT", apiPath`/rotas/${rota}/overrides/${id}`, change);
    removeOverride = (rota: string, id: string) => this.#call("DELETE", apiPath`/rotas/${rota}/overrides/${id}`);
    askSwap = (rota: string, id: string, swap: Schemas["NewSwap"]) =>
        this.#call("PUT", apiPath`/rotas/${rota}/swaps/${id}`, swap);
    acceptSwap = (rota: string, id: string) => this.#call("POST", apiPath`/rotas/${rota}/swaps/${id}/accept`);
    cancelSwap = (rota: string, id: string) => this.#call("DELETE", apiPath`/rotas/${rota}/swaps/${id}`);
    createCalendar = () => this.#call<"CalendarFeed">("POST", "/calendar");
    revokeCalendar = () => this.#call("DELETE", "/calendar");

    sources = () => this.#call<"SourceList">("GET", "/sources");
    signals = (id: string) => this.#call<"SignalList">("GET", apiPath`/sources/${id}/history`);
    signalsOfAlert = (id: string) => this.#call<"SignalList">("GET", apiPath`/${id}/signals`);
    saveSource = (id: string, source: Schemas["Source"], renew: boolean) =>
        this.#call<"SourceToken">("PUT", apiPath`/sources/${id}?renew=${String(renew)}`, source);
    deleteSource = (id: string) => this.#call("DELETE", apiPath`/sources/${id}`);
    webhooks = () => this.#call<"WebhookList">("GET", "/webhooks");
    saveWebhook = (id: string, webhook: Schemas["Webhook"], renew: boolean) =>
        this.#call<"WebhookSecret">("PUT", apiPath`/webhooks/${id}?renew=${String(renew)}`, webhook);
    testWebhook = (id: string) => this.#call("POST", apiPath`/webhooks/${id}/test`);
    deleteWebhook = (id: string) => this.#call("DELETE", apiPath`/webhooks/${id}`);

    incidents = (closed: boolean, from: number | null) =>
        this.#call<"IncidentList">("GET", `/incidents?closed=${closed}&${pageQuery(from)}`);
    incident = (id: string, from: number | null) =>
        this.#call<"IncidentDetails">("GET", `${apiPath`/incidents/${id}`}?${pageQuery(from)}`);
    openIncident = (id: string, incident: Schemas["NewIncident"]) =>
        this.#call("PUT", apiPath`/incidents/${id}`, incident);
    changeIncident = (id: string, transaction: string, change: Schemas["IncidentChange"]) =>
        this.#call("PUT", apiPath`/incidents/${id}/entries/${transaction}`, change);
    incidentTemplates = () => this.#call<"IncidentTemplateList">("GET", "/incident_templates");
    saveIncidentTemplate = (id: string, template: Schemas["IncidentTemplate"]) =>
        this.#call("PUT", apiPath`/incident_templates/${id}`, template);
    deleteIncidentTemplate = (id: string) => this.#call("DELETE", apiPath`/incident_templates/${id}`);
    reportKey = () => this.#call<"PublicReportKey">("GET", "/report_key");

    capSources = () => this.#call<"CapSourceList">("GET", "/cap/sources");
    saveCapSource = (id: string, source: Schemas["CapSource"], renew: boolean) =>
        this.#call<"CapToken">("PUT", apiPath`/cap/sources/${id}?renew=${String(renew)}`, source);
    deleteCapSource = (id: string) => this.#call("DELETE", apiPath`/cap/sources/${id}`);
    warnings = (from: number | null) => this.#call<"WarningList">("GET", `/cap/warnings?${pageQuery(from)}`);
    decideWarning = (id: string, release: boolean) =>
        this.#call("PUT", apiPath`/cap/warnings/${id}/decision`, { release });
    capFile = async (id: string, cancel: boolean) =>
        (await this.#send("GET", apiPath`/${id}/cap?cancel=${String(cancel)}`)).text();

    /** The signature covers the byte order mark, which `Response.text` would remove. */
    async incidentReport(id: string, format: string): Promise<string> {
        const response = await this.#send("GET", apiPath`/incidents/${id}/report?format=${format}`);
        return new TextDecoder("utf-8", { ignoreBOM: true }).decode(await response.arrayBuffer());
    }

    async allRecipients(id: string, from = ""): Promise<Recipient[]> {
        const { recipients, next } = await this.recipients(id, { from });
        return next ? [...recipients, ...(await this.allRecipients(id, next))] : recipients;
    }

    async allRoleHolders(from = ""): Promise<Schemas["RoleHolder"][]> {
        const { holders, next } = await this.#call<"RoleList">("GET", apiPath`/roles?from=${from}`);
        return next ? [...holders, ...(await this.allRoleHolders(next))] : holders;
    }

    async #call<Name extends keyof Schemas = "Empty">(
        method: string,
        path: string,
        body?: unknown,
    ): Promise<Schemas[Name]> {
        return (await this.#send(method, path, body)).json();
    }

    async #send(method: string, path: string, body?: unknown): Promise<Response> {
        const response = await networkFetch(`${baseUrl()}/_alphorn/v1/alerts${path}`, {
            method,
            headers: { Authorization: `Bearer ${this.token()}`, "Content-Type": "application/json" },
            body: method === "GET" ? undefined : JSON.stringify(body ?? {}),
        }).catch((error) => Promise.reject(toFailure(error)));
        if (response.ok) return response;
        if (response.status >= 502 && response.status <= 504) throw new Failure("offline");
        const refusal = (await response.json().catch(() => ({}))) as Partial<Schemas["Refusal"]>;
        if (response.status === 400 || response.status === 409) throw new Rejection(refusal.error);
        throw failureOf(refusal.errcode, refusal.retry_after_ms);
    }
}
