/** The lines about people, senders and tests. */
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import type { Language, Translate, TranslationKey } from "../../../i18n/i18n.ts";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { useInboxStore } from "../../data/useAlerts.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { stepLink, type LineProps, type Step } from "./Line.tsx";
import { SendTest } from "./TestAlerts.tsx";
import { TemplateGaps } from "../../parts/TemplateGaps.tsx";

export type Readiness = Schemas["Readiness"];

const NAMES_MAX = 3;
const ALL_ROLES = {
    sender: "critical",
    templates: [],
    officer: true,
    planner: true,
    auditor: false,
} satisfies Schemas["Roles"];

export function alertLines(
    found: Readiness & { warnsNewcomers: boolean },
    t: Translate,
    language: Language,
    reload: () => void,
): LineProps[] {
    const has = (gap: Schemas["Gap"]): boolean => found.gaps.includes(gap);
    const state = (...gaps: Schemas["Gap"][]): LineProps["state"] => (gaps.some(has) ? "gap" : "ready");
    const share = (count: number) => ({
        count: formatCount(count, language),
        people: formatCount(found.people, language),
    });
    const { senders, last_test: test } = found;
    const more = senders.length > NAMES_MAX ? ` + ${senders.length - NAMES_MAX}` : "";
    const names =
        senders
            .slice(0, NAMES_MAX)
            .map(({ name }) => name)
            .join(", ") + more;
    const testText = test?.open ? "adminReadiness.testOpen" : "adminReadiness.testText";
    return [
        has("people")
            ? {
                  id: "people",
                  check: "people",
                  state: "gap",
                  title: t("adminReadiness.alone"),
                  text: t("adminReadiness.aloneText"),
                  step: stepLink({ page: "admin", section: "import" }, "adminReadiness.import"),
              }
            : {
                  id: "people",
                  check: "people",
                  state: state("signed_in"),
                  title: t("adminReadiness.signedIn", share(found.signed_in)),
                  text: [
                      t("adminReadiness.signedInText"),
                      entryText(found, t),
                      found.warnsNewcomers ? t("adminReadiness.newcomersWarned") : "",
                  ]
                      .join(" ")
                      .trim(),
                  step: stepLink({ page: "admin", section: "invitations" }, "adminNodes.stepInvite"),
              },
        {
            id: "ringing",
            check: "phones",
            state: state("ringing"),
            title: t("adminReadiness.ringing", share(found.ringing)),
            text: t("adminReadiness.ringingText"),
            step: stepLink({ page: "admin", section: "unreachable", item: "missed" }, "adminReadiness.seeWho"),
        },
        {
            id: "senders",
            check: "senders",
            state: state("senders"),
            title: names ? t("adminReadiness.senders", { names }) : t("adminReadiness.noSenders"),
            text: t(found.sole_administrator ? "adminReadiness.soleAdministrator" : "adminReadiness.twoPeople"),
            step: found.sole_administrator
                ? stepButton("adminReadiness.letMeSend", (api, me) => api.setRoles(me, ALL_ROLES), reload)
                : stepLink({ page: "admin", section: "alert-roles" }, "adminReadiness.chooseSenders"),
        },
        templatesLine(found, t, language, reload),
        {
            id: "test",
            check: "test alert",
            state: state("test_due", "test_answers"),
            title: test
                ? t("adminReadiness.test", { ...share(test.answered), time: formatDateTime(test.sent_at, language) })
                : t("adminReadiness.noTest"),
            text: t(has("test_due") ? "adminReadiness.testDue" : testText),
            step: test?.open ? undefined : (isPrimary) => <SendTest isPrimary={isPrimary} onDone={reload} />,
        },
    ];
}

function entryText({ could_be_let_in: count, signed_in, people }: Readiness, t: Translate): string {
    if (count > 0) return t("adminReadiness.couldBeLetIn", { count });
    return signed_in < people ? t("adminReadiness.nobodyCouldBeLetIn") : "";
}

function templatesLine(found: Readiness, t: Translate, language: Language, reload: () => void): LineProps {
    const line = { id: "templates", check: "templates" };
    if (found.gaps.includes("template_channels"))
        return {
            ...line,
            state: "gap",
            title: t("adminReadiness.templateChannels"),
            text: t("adminReadiness.templateChannelsText"),
            children: <TemplateGaps runs={found.template_runs} />,
        };

    return {
        ...line,
        state: found.gaps.includes("templates") ? "gap" : "ready",
        title: t("adminReadiness.templates", { count: formatCount(found.templates, language) }),
        text: t("adminReadiness.templatesText"),
        step: stepButton("adminReadiness.addTemplates", (api) => api.addStandardTemplates(language), reload),
    };
}

interface StepButtonProps {
    label: TranslationKey;
    run: (api: AlertsApi, me: string) => Promise<unknown>;
    onDone: () => void;
    isPrimary: boolean;
}

function stepButton(label: TranslationKey, run: StepButtonProps["run"], onDone: () => void): Step {
    return (isPrimary) => <StepButton label={label} run={run} onDone={onDone} isPrimary={isPrimary} />;
}

function StepButton({ label, run, onDone, isPrimary }: StepButtonProps) {
    const t = useTranslation();
    const { session } = useClient();
    const inbox = useInboxStore();
    const action = useAsyncAction();
    const press = async (): Promise<void> => {
        if (await action.run(() => run(inbox.api, session.userId).then(() => inbox.refresh()))) onDone();
    };
    return (
        <div>
            <Button
                variant={isPrimary ? "primary" : "default"}
                size="small"
                busy={action.busy}
                onClick={() => void press()}
            >
                {t(label)}
            </Button>
            <ErrorLine error={action.error} />
        </div>
    );
}
