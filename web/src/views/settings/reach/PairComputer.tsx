/** The confirmation that the desktop program opens to pair its computer. */
import { Button } from "../../../design/Button.tsx";
import { useAlertAction } from "../../data/useAlerts.ts";
import { ErrorText } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { router } from "../../router.ts";
import { useTranslation } from "../../useTranslation.ts";

const HASH_LENGTH = 64;
const LIST = { page: "settings", section: "notifications" } as const;

/** `request` is the hash of the program's secret, followed by the name of its computer. */
export function PairComputer({ request }: { request: string }) {
    const t = useTranslation();
    const action = useAlertAction();
    const code = request.slice(0, 6).toUpperCase();
    const name = request.slice(HASH_LENGTH, HASH_LENGTH + 100) || code;
    const pair = (): void =>
        action.run((api) => api.pairDesktop(request.slice(0, HASH_LENGTH), name).then(() => router.go(LIST)));
    return (
        <section>
            <h3>{t("ringing.pairQuestion", { code })}</h3>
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
        </section>
    );
}
