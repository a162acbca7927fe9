/** What each of the server's checks is called, and where its findings are put right. */
import type { Finding } from "../../../client/admin/operation.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import type { Route } from "../../../model/route.ts";

interface Remedy {
    /** The page of the client, if one can help. */
    page?: Route;
    /** A page of the manual that fits better than the runbook which the server names. */
    manual?: string;
}

const admin = (section: string): Route => ({ page: "admin", section });

/** By the name of the check. One that could not run is reported under the name of its group, such as `feeds`. */
export const CHECKS: Readonly<Record<string, Remedy & { title: TranslationKey }>> = {
    acme: { title: "adminReadiness.checkCertificate" },
    address: { title: "adminReadiness.checkAddress" },
    addresses: { title: "adminReadiness.checkMail", page: admin("channels") },
    archive: { title: "adminReadiness.checkArchive" },
    backup: { title: "adminReadiness.checkBackup", page: admin("continuity") },
    bridges: { title: "adminReadiness.checkBridges", page: admin("bridges") },
    budget: { title: "adminReadiness.checkBudget", manual: "alerts/repair-a-channel.md" },
    calls: { title: "adminReadiness.checkCalls", page: admin("channels") },
    certificate: { title: "adminReadiness.checkCertificate" },
    channels: { title: "adminReadiness.checkAlerts", page: admin("channels") },
    clock: { title: "adminReadiness.checkClock" },
    cluster: { title: "adminReadiness.checkCluster" },
    compaction: { title: "adminReadiness.checkCompaction" },
    conferences: { title: "adminReadiness.checkConferences" },
    copies: { title: "adminReadiness.checkCopies" },
    database: { title: "adminReadiness.checkDatabase" },
    directory: { title: "adminReadiness.checkDirectory", page: admin("directory") },
    disk: { title: "adminReadiness.checkDisk", page: admin("storage") },
    dns: { title: "adminReadiness.checkDns" },
    "e-mail": { title: "adminReadiness.checkMail", page: admin("channels") },
    edge: { title: "adminReadiness.checkSites" },
    egress: { title: "adminReadiness.checkEgress", manual: "install/outgoing-proxy.md" },
    failover: { title: "adminReadiness.checkCluster" },
    feeds: { title: "adminReadiness.checkWarnings", page: admin("warnings") },
    "file space": { title: "adminReadiness.checkFileSpace", page: admin("storage") },
    files: { title: "adminReadiness.checkFiles" },
    "incoming calls": { title: "adminReadiness.checkIncomingCalls", page: admin("phone-system") },
    "incoming mail": { title: "adminReadiness.checkIncomingMail", page: admin("integrations") },
    journal: { title: "adminReadiness.checkArchive" },
    leavers: { title: "adminLeaving.former", page: admin("leaving") },
    load: { title: "adminReadiness.checkLoad", page: admin("operation") },
    machines: { title: "adminReadiness.checkCluster", page: admin("nodes") },
    names: { title: "adminReadiness.checkDns" },
    node: { title: "adminReadiness.checkServer" },
    people: { title: "admin.people", page: admin("invitations") },
    phones: { title: "adminReadiness.checkAlerts", page: admin("channels") },
    places: { title: "adminReadiness.checkPlaces", page: admin("places") },
    promotion: { title: "adminReadiness.checkStandby" },
    provider: { title: "adminReadiness.signInServices" },
    "provider tokens": { title: "adminReadiness.signInServices" },
    providers: { title: "adminReadiness.signInServices" },
    proxy: { title: "adminReadiness.checkProxy", manual: "install/reverse-proxy.md" },
    "public name": { title: "adminReadiness.checkAddress", manual: "operate/locate-services.md" },
    push: { title: "adminReadiness.checkPush", page: admin("channels") },
    readiness: { title: "adminReadiness.checkAlerts" },
    rehearsal: { title: "adminReadiness.tests" },
    replica: { title: "adminReadiness.checkReplica" },
    restore: { title: "adminReadiness.checkRestore", page: admin("continuity") },
    rosters: { title: "adminReadiness.checkRosters", page: { page: "alerts", section: "oncall" } },
    senders: { title: "adminReadiness.checkAlerts", page: admin("alert-roles") },
    "sign-in": { title: "adminReadiness.checkSignIn", page: admin("invitations") },
    sites: { title: "adminReadiness.checkSites", page: admin("sites") },
    sms: { title: "adminReadiness.checkSms", page: admin("channels") },
    sources: { title: "adminReadiness.checkSources", page: admin("integrations") },
    speech: { title: "adminReadiness.checkSpeech" },
    standby: { title: "adminReadiness.checkStandby" },
    templates: { title: "adminReadiness.checkAlerts", page: { page: "alerts", section: "templates" } },
    "test alert": { title: "adminReadiness.tests", manual: "operate/test-alerts.md" },
    upgrade: { title: "adminReadiness.checkUpgrade" },
    warnings: {
        title: "adminReadiness.checkWarnings",
        page: admin("warnings"),
        manual: "alerts/official-warnings.md",
    },
    webhooks: {
        title: "adminReadiness.checkWebhooks",
        page: admin("integrations"),
        manual: "alerts/pass-alerts-on.md",
    },
    workers: { title: "adminReadiness.checkWorkers" },
};

/** By the id of the finding: those that are put right elsewhere than the rest of their check. */
export const EXCEPTIONS: Readonly<Record<string, Remedy>> = {
    "address/offline": { manual: "install/get-ready.md#without-the-internet" },
    "backup/deletable": {},
    certificate: { manual: "install/certificates.md" },
    "certificate/offline": { manual: "install/certificates.md" },
    "sign-in/offline": { manual: "operate/second-way-to-sign-in.md" },
    "sign-in/second-way": {},
};

const ALL_RUNBOOKS = "operate/runbooks/index.md";

/** The id of a finding, without the node that it concerns. */
export const kindOf = (id: string): string => id.replace(/@\d+$/, "");

/** There is always an address in the manual, also for a check of a later version. */
export function remedyOf({ id, check, runbook }: Pick<Finding, "id" | "check" | "runbook">) {
    const { page, manual = runbook || ALL_RUNBOOKS }: Remedy = EXCEPTIONS[kindOf(id)] ?? CHECKS[check] ?? {};
    return { page, manual: `/${manual.replace(".md", "").replace("#", "/")}` };
}
