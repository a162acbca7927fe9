/** Who is on duty at the other sites. This is known also while the link is cut. */
import type { CopiedSite, Schemas } from "../../../client/alerts/api.ts";
import { shiftFormat } from "../../../client/alerts/rotas.ts";
import { Name } from "../../../design/Name.tsx";
import { MxcAvatar } from "../../MxcAvatar.tsx";
import { showPerson } from "../../people/personStore.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { CopiedSection } from "../CopiedSection.tsx";

export function OtherSites({ sites }: { sites: CopiedSite[] }) {
    return sites.map((site) => (
        <CopiedSection key={site.server} site={site}>
            {site.rotas.map((duty) => (
                <CopiedDuty key={duty.id} duty={duty} />
            ))}
        </CopiedSection>
    ));
}

function CopiedDuty({ duty }: { duty: Schemas["CopiedDuty"] }) {
    const t = useTranslation();
    const format = shiftFormat(useLanguage());

    return (
        <div className="card al-box oc-duty">
            <h3>
                <Name of={duty.name} />
            </h3>
            {duty.people.map(({ user_id, name, phone }) => (
                <div key={user_id} className="row wrap">
                    <button type="button" className="row" onClick={() => showPerson(user_id)}>
                        <MxcAvatar id={user_id} name={name} mxc={null} />
                        <Name of={name} />
                    </button>
                    {phone && <a href={`tel:${phone.replace(/[^+\d]/g, "")}`}>{phone}</a>}
                </div>
            ))}
            {duty.people.length === 0 && (
                <p className="al-note critical">{t(duty.is_outdated ? "onCall.copyOutdated" : "onCall.nobody")}</p>
            )}
            {duty.until && <p className="sm muted">{t("onCall.until", { time: format.format(duty.until) })}</p>}
        </div>
    );
}
