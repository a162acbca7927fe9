/** The site of a person, or a mark with the server name if that is no site. */
import { Globe, Unplug } from "lucide-react";
import { archive, isArchiveAccount } from "../../client/compliance/status.ts";
import { serverOf, siteOf } from "../../model/sites.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import "./sites.css";

/** People of this site have a tag only with `always`. */
export function SiteTag({ userId, always = false }: { userId: string; always?: boolean }) {
    const t = useTranslation();
    const list = useStore(useClient().sites);
    // Anybody can take the display name of the archive, but not its tag.
    if (isArchiveAccount(useStore(archive), userId)) return <span className="tag">{t("classes.archiveTag")}</span>;
    if (!list) return null;
    const site = siteOf(list, userId);
    if (site === list.own && !always) return null;
    const server = serverOf(userId);
    if (!site && list.sites) {
        return (
            <span className="tag site-tag urgent" title={t("sites.externalHint", { server })}>
                <Globe className="i" aria-hidden="true" />
                <bdi className="ell">{t("sites.external", { server })}</bdi>
            </span>
        );
    }
    const name = site?.name ?? server;
    const isCutOff = !!site?.unreachable_since;
    return (
        <span className={isCutOff ? "tag site-tag cut-off" : "tag site-tag"} title={t("sites.site", { name })}>
            {isCutOff && <Unplug className="i" role="img" aria-label={t("sites.cutOff")} />}
            <bdi className="ell">{name}</bdi>
        </span>
    );
}
