/** This user's computers with the desktop program, and the confirmation that the program opens to pair one. */
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { ConfirmButton } from "../../parts/controls.tsx";
import { useAlertAction, alertsApiOf } from "../../data/useAlerts.ts";
import { STATUS_REFRESH_MS, Status } from "./Status.tsx";
import { useServerData } from "../../data/useServerData.ts";

const HASH_LENGTH = 64;
const LIST = { page: "alerts", section: "computers" } as const;

/** `request` is the hash of the program's secret, followed by the name of its computer. */
export default function ComputersPage({ request }: { request?: string }) {
    const t = useTranslation();
    return <Page title={t("alerts.computers")}>{request ? <Pairing request={request} /> : <Computers />}</Page>;
}

function Pairing({ request }: { request: string }) {
    const t = useTranslation();
    const action = useAlertAction();
    const code = request.slice(0, 6).toUpperCase();
    const name = request.slice(HASH_LENGTH, HASH_LENGTH + 100) || code;
    const pair = (): void =>
        action.run((api) => api.pairDesktop(request.slice(0, HASH_LENGTH), name).then(() => router.go(LIST)));
    return (
        <div className="card al-box al-narrow">
            <h2>{t("ringing.pairQuestion", { code })}</h2>
            <p>{t("ringing.pairHint", { name })}</p>
            {action.error && <ErrorText text={action.error} />}
            <div className="row wrap">
                <Button variant="primary" disabled={action.busy} onClick={pair}>
                    {t("ringing.pair")}
                </Button>
                <Link to={LIST} className="btn">
                    {t("ringing.doNotPair")}
                </Link>
            </div>
        </div>
    );
}

function Computers() {
    const t = useTranslation();
    const language = useLanguage();
    const { value, error } = useServerData(alertsApiOf, ["desktops"], (api) => api.desktops(), STATUS_REFRESH_MS);
    return (
        <div className="card al-box al-narrow">
            <p>{t("ringing.computersHint")}</p>
            <ErrorLine error={error} />
            {value?.desktops.map(({ id, name, paired_at, status }) => (
                <div key={id} className="row wrap">
                    <div className="grow">
                        <Name of={name} className="b" />
                        <p className="sm muted">{t("ringing.pairedAt", { time: dateAndTime(paired_at, language) })}</p>
                    </div>
                    <Status status={status} />
                    <ConfirmButton label={t("alerts.remove")} submit={(api) => api.removeDesktop(id)}>
                        <p>{t("ringing.stopsRinging", { name })}</p>
                    </ConfirmButton>
                </div>
            ))}
        </div>
    );
}
