/** What the server has about the user, and a copy of it. */
import { fetchSummary } from "../../client/privacy/privacy.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { CategoryList } from "./CategoryList.tsx";
import type { CategoryTexts } from "./categoryTexts.ts";
import { DownloadFile } from "./DownloadFile.tsx";
import { useServerData, wholeClient } from "../data/useServerData.ts";

export default function MyDataSection() {
    const t = useTranslation();
    const { userId } = useClient().session;
    const { value: summary, error } = useServerData(wholeClient, ["own data", userId], (client) =>
        fetchSummary(client, userId),
    );
    const details = (texts: CategoryTexts) => (
        <dl className="data-details sm">
            <dt>{t("privacy.who")}</dt>
            <dd>{t(texts.recipients)}</dd>
            <dt>{t("privacy.howLong")}</dt>
            <dd>{t(texts.retention)}</dd>
            <dt>{t("privacy.afterErasure")}</dt>
            <dd>{t(texts.erasure)}</dd>
        </dl>
    );
    return (
        <>
            <section>
                <p>{t("privacy.intro")}</p>
                <ErrorLine error={error} />
                {summary && (
                    <CategoryList
                        categories={summary.categories}
                        line={(texts) => t(texts.purpose)}
                        details={details}
                    />
                )}
                <p className="hint">{t("privacy.entriesHint")}</p>
                <p>{t("privacy.officers")}</p>
            </section>
            <section>
                <h3>{t("privacy.copy")}</h3>
                <p>{t("privacy.copyText")}</p>
                <DownloadFile userId={userId} label={t("privacy.download")} />
            </section>
            <section>
                <h3>{t("privacy.erasure")}</h3>
                <p>{t("privacy.erasureText")}</p>
                {summary?.backup_days != null && <p>{t("privacy.backups", { count: summary.backup_days })}</p>}
            </section>
        </>
    );
}
