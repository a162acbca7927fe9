/** The first start of a server: asks for its name, address, certificate and first administrator. */
import { useEffect, useState } from "react";
import {
    beginSetup,
    finishSetup,
    WrongAnswer,
    type Answers,
    type Finished,
    type Suggestions,
} from "../../client/setup.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { AddressStep } from "./AddressStep.tsx";
import { AdministratorStep } from "./AdministratorStep.tsx";
import { CertificateStep } from "./CertificateStep.tsx";
import { Invite } from "./Invite.tsx";
import { NameStep } from "./NameStep.tsx";
import { SetupFrame } from "./SetupFrame.tsx";
import type { StepProps } from "./stepProps.ts";

const STEPS = { name: NameStep, address: AddressStep, certificate: CertificateStep, administrator: AdministratorStep };
type Step = keyof typeof STEPS;

/** The address decides whether a certificate is needed. They count as one step, so that the total never changes. */
const NUMBERS: Record<Step, number> = { name: 1, address: 2, certificate: 2, administrator: 3 };

/** Which step asks for an answer that the server refuses, and what is wrong with it. */
const REFUSALS: Record<string, [Step | null, TranslationKey]> = {
    server_name: ["name", "setup.badServerName"],
    organisation: ["name", "setup.failed"],
    public_base_url: ["address", "setup.badAddress"],
    certificate: ["certificate", "setup.badCertificate"],
    acme: ["certificate", "setup.acmeFailed"],
    administrator: ["administrator", "errors.badName"],
    password: ["administrator", "errors.weakPassword"],
    code: [null, "setup.wrongCode"],
    connection: [null, "setup.offline"],
};

const EMPTY: Answers = {
    organisation: "",
    serverName: "",
    address: "",
    certificate: null,
    acme: false,
    administrator: { name: "", password: "" },
    sendsAlerts: true,
};

function refusalOf(error: unknown): [Step | null, TranslationKey] {
    return (error instanceof WrongAnswer ? REFUSALS[error.field] : undefined) ?? [null, "setup.failed"];
}

/** The code in the address that the terminal shows. */
const printedCode = decodeURIComponent(location.hash.replace(/^#\/?/, ""));

export function Setup() {
    const t = useTranslation();
    const [code, setCode] = useState(printedCode);
    const [suggestions, setSuggestions] = useState<Suggestions | null>(null);
    useEffect(() => {
        document.title = t("setup.codeTitle");
    }, [t]);
    useEffect(() => {
        // The printed link contains the code.
        if (printedCode) beginSetup(printedCode).then(setSuggestions, () => undefined);
    }, []);
    if (!suggestions) return <AskCode code={code} onCode={setCode} onBegin={setSuggestions} />;
    return <Questions code={code} suggestions={suggestions} />;
}

interface AskCodeProps {
    code: string;
    onCode: (code: string) => void;
    onBegin: (suggestions: Suggestions) => void;
}

function AskCode({ code, onCode, onBegin }: AskCodeProps) {
    const t = useTranslation();
    const [error, setError] = useState<TranslationKey | null>(null);
    const begin = (): void => {
        beginSetup(code).then(onBegin, (thrown: unknown) => setError(refusalOf(thrown)[1]));
    };
    return (
        <SetupFrame onSubmit={begin}>
            <div>
                <h1>{t("setup.codeTitle")}</h1>
                <p className="muted lead">{t("setup.codeText")}</p>
            </div>
            <Field
                label={t("setup.code")}
                hint={t("setup.codeHint")}
                name="code"
                className="in mono"
                autoComplete="off"
                autoCapitalize="characters"
                spellCheck={false}
                autoFocus
                value={code}
                onChange={(event) => onCode(event.target.value)}
                error={error && t(error)}
            />
            <Button variant="primary" size="big" wide type="submit">
                {t("setup.next")}
            </Button>
        </SetupFrame>
    );
}

/** An address without encryption needs no certificate. */
function stepsFor({ address }: Answers, { ownCertificate }: Suggestions): Step[] {
    const needsCertificate = !ownCertificate && !address.startsWith("http:");
    return (Object.keys(STEPS) as Step[]).filter((one) => one !== "certificate" || needsCertificate);
}

function Questions({ code, suggestions }: { code: string; suggestions: Suggestions }) {
    const language = useLanguage();
    const [step, setStep] = useState<Step>("name");
    const [answers, setAnswers] = useState(EMPTY);
    const [error, setError] = useState<TranslationKey | null>(null);
    const [errorDetail, setErrorDetail] = useState("");
    const [busy, setBusy] = useState(false);
    const [finished, setFinished] = useState<Finished | null>(null);
    if (finished) return <Invite finished={finished} answers={answers} />;

    const steps = stepsFor(answers, suggestions);
    const at = steps.indexOf(step);
    const go = (to: Step): void => {
        setError(null);
        setStep(to);
    };
    const finish = async (all: Answers): Promise<void> => {
        setBusy(true);
        try {
            setFinished(await finishSetup(code, all, language));
        } catch (thrown) {
            const [wrong, message] = refusalOf(thrown);
            if (wrong) setStep(wrong);
            setError(message);
            setErrorDetail(thrown instanceof WrongAnswer ? thrown.message : "");
        } finally {
            setBusy(false);
        }
    };
    const props: StepProps = {
        code,
        suggestions,
        answers,
        error,
        errorDetail,
        busy,
        position: { step: NUMBERS[step], steps: NUMBERS.administrator },
        onBack: at > 0 ? () => go(steps[at - 1]!) : undefined,
        onDone: (part) => {
            const all = { ...answers, ...part };
            if (all.address.startsWith("http:")) Object.assign(all, { acme: false, certificate: null });
            setAnswers(all);
            const next = stepsFor(all, suggestions)[at + 1];
            if (next) go(next);
            else void finish(all);
        },
    };
    const Current = STEPS[step];
    return <Current key={step} {...props} />;
}
