/** Turns the server's list of checks into lines. A line is never better than the findings that it stands for. */
import type { Finding } from "../../../client/admin/operation.ts";
import { UNOWNED } from "../../../client/holdings/leavingPlan.ts";
import type { Language, Translate, TranslationKey } from "../../../i18n/i18n.ts";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { localpart } from "../../../model/names.ts";
import { stateOf, worstState } from "../../../model/admin/readiness.ts";
import { PersonName } from "../../parts/controls.tsx";
import { stepLink, type LineProps, type Step } from "./Line.tsx";
import { CHECKS, kindOf } from "./remedies.ts";

/** What the texts of lines are made from. */
export interface Wording {
    t: Translate;
    language: Language;
    /** By user id. */
    leaverNames: ReadonlyMap<string, string>;
}

/** It has its own line, so that accepting it hides no other gap of the backup. */
const DELETABLE = "backup/deletable";

const IP_ADDRESS = /^[\d.:]+$|:.*:/;

const USER_ID = /(@[^\s:]+:[\w.-]*\w(?::\d+)?)/;

const capitalised = (text: string): string =>
    text.replace(/^[a-z]+(?=[,:]? |$)/, (word) => word.charAt(0).toUpperCase() + word.slice(1));

/** Browsers may reach an address that the server cannot, so that is a failure only until somebody accepts it. */
const isFailure = (finding: Finding): boolean =>
    stateOf(finding) === "gap" && (finding.nature === "fault" || finding.grade === "problem");

/** The server describes causes and remedies in English, and people by their ids. */
function FindingText({ finding: { found, remedy, node } }: { finding: Finding }) {
    const text = `${capitalised(found)}${node ? ` (node ${node})` : ""}. ${remedy && `${capitalised(remedy)}.`}`;
    const parts = text.replace(/`([^`]*)`/g, "“$1”").split(USER_ID);

    return (
        <p lang="en">{[...parts.entries()].map(([at, part]) => (at % 2 ? <PersonName key={at} id={part} /> : part))}</p>
    );
}

/** The title and text of the findings that the page always shows. */
function translated({ id, grade, values, services }: Finding): [TranslationKey, TranslationKey] | null {
    switch (kindOf(id)) {
        case "sign-in":
            return "count" in values ? ["adminReadiness.canSignIn", "adminReadiness.canSignInText"] : null;
        case DELETABLE:
            return ["adminReadiness.deletable", "adminReadiness.deletableText"];
        case "sign-in/offline":
            return ["adminReadiness.canSignIn", "adminReadiness.canSignInOffline"];
        case "phones/offline":
            return ["adminReadiness.ringing", "adminReadiness.ringingOffline"];
        case "certificate/offline":
            return [
                "adminReadiness.certificate",
                values.private ? "adminReadiness.certificatePrivate" : "adminReadiness.certificateText",
            ];
        case "rehearsal/offline":
            return [
                values.sent_at ? "adminReadiness.rehearsal" : "adminReadiness.noRehearsal",
                "adminReadiness.rehearsalText",
            ];
        case "address/offline": {
            const doubt = services[0]?.inside === false ? "adminReadiness.nameOutside" : "adminReadiness.nameUnknown";
            const text = IP_ADDRESS.test(services[0]?.name ?? "") ? "adminReadiness.ipText" : "adminReadiness.nameText";
            return [grade === "good" ? "adminReadiness.nameInside" : doubt, text];
        }
        default:
            return null;
    }
}

/** A finding about leavers names one person, what has no owner, or all further people. */
function leaverLine(finding: Finding, { t, leaverNames }: Wording): Pick<LineProps, "title" | "text" | "step"> {
    const { id, values } = finding;
    const subject = id.slice(id.indexOf("/") + 1);
    const item = subject.startsWith("@") || subject === UNOWNED ? subject : undefined;
    const title = subject === UNOWNED ? "adminLeaving.readyUnowned" : "adminLeaving.readyHolder";
    const text = finding.nature === "fault" ? "adminLeaving.readyStopped" : "adminLeaving.readyText";

    return {
        title: item
            ? t(title, { name: leaverNames.get(item) ?? localpart(item), count: values.things ?? 0 })
            : t("adminLeaving.morePeople", { count: values.people ?? 0 }),
        text: t(text),
        step: stepLink({ page: "admin", section: "leaving", item }, "adminLeaving.decide"),
    };
}

/** Once text messages or calls work without the Internet, what people lack is a number. */
function offlineStep({ services }: Finding): Step {
    return services.some(({ kind, inside }) => inside && (kind === "sms" || kind === "voice"))
        ? stepLink({ page: "admin", section: "people" }, "adminReadiness.checkNumbers")
        : stepLink({ page: "admin", section: "channels" }, "adminReadiness.setUpChannels");
}

function lineOf(finding: Finding, wording: Wording): LineProps {
    const { t, language } = wording;
    const { id, check, values, services } = finding;
    const line = { id, state: stateOf(finding), isFailing: isFailure(finding), findings: [finding] };
    if (check === "leavers" && ("things" in values || "people" in values))
        return { ...line, ...leaverLine(finding, wording) };

    const keys = translated(finding);
    if (!keys) {
        const title = CHECKS[check] ? t(CHECKS[check].title) : capitalised(check);
        return { ...line, title, text: <FindingText finding={finding} />, needsText: true };
    }

    const words = {
        ...Object.fromEntries(Object.entries(values).map(([name, value]) => [name, formatCount(value, language)])),
        time: formatDateTime(values.sent_at ?? 0, language),
        name: services[0]?.name ?? "",
    };
    const step = id === "phones/offline" ? offlineStep(finding) : undefined;
    return { ...line, title: t(keys[0], words), text: t(keys[1]), step };
}

/** Adds the findings of its check to a line of the client, and says what the line itself does not. */
function merged(line: LineProps, findings: Finding[]): LineProps {
    const isFailing = line.isFailing || findings.some(isFailure);
    const found = worstState(findings.map(stateOf));
    const state = found === "accepted" && !isFailing ? found : worstState([found, line.state]);

    const knowsGap = line.state === "gap";
    const untold = findings.filter((finding) =>
        knowsGap ? isFailure(finding) && finding.found !== line.text : stateOf(finding) === "gap",
    );
    const text = (
        <>
            {knowsGap || untold.length === 0 ? line.text : null}
            {untold.map((finding) => (
                <FindingText key={finding.id + finding.found} finding={finding} />
            ))}
        </>
    );

    return { ...line, findings, state, isFailing, text, needsText: untold.length > 0 };
}

/** Of the nodes' certificates, the one that expires first stands for all good ones. */
function isRepetition(finding: Finding, all: Finding[]): boolean {
    if (kindOf(finding.id) !== "certificate/offline" || finding.grade !== "good") return false;

    const certificates = all.filter(({ id }) => kindOf(id) === "certificate/offline");
    return finding !== certificates.sort((a, b) => (a.values.days ?? 0) - (b.values.days ?? 0))[0];
}

/** Joins each line of the client with the findings of its check, and adds lines for the rest. */
export function withFindings(own: LineProps[], all: Finding[], wording: Wording): LineProps[] {
    const belongsTo = (line: LineProps, { id, check, without_internet }: Finding): boolean =>
        check === line.check && !without_internet && kindOf(id) !== DELETABLE;
    const others = all.filter((one) => !own.some((line) => belongsTo(line, one)) && !isRepetition(one, all));

    return [
        ...own.map((line) =>
            merged(
                line,
                all.filter((finding) => belongsTo(line, finding)),
            ),
        ),
        ...others.map((finding) => lineOf(finding, wording)),
    ];
}
