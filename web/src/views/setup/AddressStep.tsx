/** Asks at which address people reach the server, and checks it. */
import { CircleCheck, TriangleAlert } from "lucide-react";
import { useEffect, useState } from "react";
import { checkAddress, type Reach } from "../../client/setup.ts";
import { Field } from "../../design/Field.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { baseUrlOf, isDomain, isLocalUrl } from "../../model/serverName.ts";
import { useTranslation } from "../useTranslation.ts";
import { StepFrame } from "./StepFrame.tsx";
import type { StepProps } from "./stepProps.ts";

const RESULTS: Record<Reach, TranslationKey> = {
    here: "setup.reachHere",
    elsewhere: "setup.reachElsewhere",
    no_answer: "setup.reachNoAnswer",
    unknown_host: "setup.reachUnknownHost",
    invalid: "setup.badAddress",
};
const TYPING_MS = 600;

export function AddressStep({ code, suggestions, answers, error, onDone, ...frame }: StepProps) {
    const t = useTranslation();
    const [offered] = useState(() => suggestedAddresses(suggestions.addresses, answers.serverName));
    const first = answers.address || suggestions.publicBaseUrl || offered[0] || "";
    const [chosen, setChosen] = useState(offered.includes(first) ? first : null);
    const [typed, setTyped] = useState(offered.includes(first) ? "" : first);
    const [asked, setAsked] = useState(false);
    const address = chosen ?? baseUrlOf(typed);
    const local = address !== null && isLocalUrl(address);
    const next = (): void => {
        setAsked(true);
        if (address) onDone({ address });
    };
    return (
        <StepFrame
            {...frame}
            title={t("setup.addressTitle")}
            text={t("setup.addressText")}
            error={error && t(error)}
            onNext={next}
        >
            <div className="choices" role="radiogroup" aria-label={t("setup.address")}>
                {offered.map((one) => (
                    <label className="choice" key={one}>
                        <input type="radio" name="address" checked={chosen === one} onChange={() => setChosen(one)} />
                        <span className="grow">
                            {one}
                            {chosen === one && <ReachLine code={code} url={one} />}
                        </span>
                    </label>
                ))}
                <label className="choice">
                    <input type="radio" name="address" checked={chosen === null} onChange={() => setChosen(null)} />
                    <span className="grow">{t("setup.otherAddress")}</span>
                </label>
            </div>
            {chosen === null && (
                <div>
                    <Field
                        label={t("setup.address")}
                        name="otherAddress"
                        type="url"
                        autoComplete="off"
                        autoFocus
                        placeholder="https://"
                        value={typed}
                        onChange={(event) => setTyped(event.target.value)}
                        error={asked && address === null ? t("setup.badAddress") : null}
                    />
                    {address && <ReachLine code={code} url={address} />}
                </div>
            )}
            {local && <p className="notice urgent">{t("setup.localAddress")}</p>}
        </StepFrame>
    );
}

/** The server's addresses, and its name if it is a domain: many organisations use it for both. */
function suggestedAddresses(addresses: string[], serverName: string): string[] {
    const offered = addresses.filter((one) => !isLocalUrl(one));
    const [first] = offered;
    // A trial may stay on this machine.
    if (!first || !isDomain(serverName)) return isLocalUrl(location.origin) ? [location.origin, ...offered] : offered;
    const named = new URL(first);
    named.hostname = serverName;
    return [...offered, named.origin];
}

/** Says whether an address leads to this server. */
function ReachLine({ code, url }: { code: string; url: string }) {
    const t = useTranslation();
    const [reach, setReach] = useState<Reach | null>(null);
    useEffect(() => {
        setReach(null);
        let current = true;
        const timer = setTimeout(() => {
            checkAddress(code, url).then(
                (found) => current && setReach(found),
                () => undefined,
            );
        }, TYPING_MS);
        return () => {
            current = false;
            clearTimeout(timer);
        };
    }, [code, url]);
    const good = reach === "here";
    return (
        <span className={`reach ct ${reach === null ? "offline" : good ? "ok" : "urgent"}`} role="status">
            {good && <CircleCheck className="i s" aria-hidden="true" />}
            {reach !== null && !good && <TriangleAlert className="i s" aria-hidden="true" />}
            {t(reach === null ? "setup.checking" : RESULTS[reach])}
        </span>
    );
}
