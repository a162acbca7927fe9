/** The labels that a site needs to hold the room. Changes have to be confirmed, because they exclude or admit sites. */
import { TriangleAlert } from "lucide-react";
import { useId, useMemo, useState } from "react";
import { MembersStore } from "../../client/rooms/roomDetails.ts";
import { excludedMembers, formatLabels, type SiteList } from "../../model/sites.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import type { PageProps } from "./pageProps.ts";
import { PermissionHint } from "./PermissionHint.tsx";

export function ResidencyChoice(props: PageProps) {
    const list = useStore(useClient().sites);
    if (!list?.sites || list.own.labels.length + props.room.residency.length === 0) return null;
    return <LabelChoice {...props} list={list} />;
}

function LabelChoice({ room, settings, action, denialHint, list }: PageProps & { list: SiteList }) {
    const t = useTranslation();
    const language = useLanguage();
    const id = useId();
    const { sdk } = useClient();
    const { members, loaded } = useStore(useMemo(() => new MembersStore(sdk, room.id), [sdk, room.id]));
    const [draft, setDraft] = useState<readonly string[] | null>(null);
    const labels = draft ?? room.residency;
    const whyNot = denialHint("residency");
    const toggle = (label: string): void =>
        setDraft(labels.includes(label) ? labels.filter((one) => one !== label) : [...labels, label]);
    const isChanged = labels.length !== room.residency.length || labels.some((one) => !room.residency.includes(one));
    const fit = [list.own, ...(list.sites ?? [])].filter((site) => labels.every((one) => site.labels.includes(one)));
    const ids = members.filter((member) => member.membership !== "ban").map((member) => member.id);
    const excluded = excludedMembers(list, ids, labels);
    const format = (names: Iterable<string>): string => new Intl.ListFormat(language).format(names);
    const save = (): void => void action.run(() => settings.setResidency(labels), t("governance.saved"));
    return (
        <fieldset className="gov-choice" aria-describedby={whyNot ? id : undefined}>
            <legend>{t("governance.residency")}</legend>
            {[...new Set([...list.own.labels, ...room.residency])].map((label) => (
                <label key={label} className="gov-option">
                    <input
                        type="checkbox"
                        checked={labels.includes(label)}
                        disabled={!!whyNot || action.busy}
                        onChange={() => toggle(label)}
                    />
                    <bdi>{formatLabels([label])}</bdi>
                </label>
            ))}
            <div role="status" className="stack">
                <p className="hint">
                    {labels.length === 0
                        ? t("governance.residencyNone")
                        : t("governance.residencySites", { names: format(fit.map((site) => site.name)) || "—" })}
                </p>
                {excluded.size > 0 && (
                    <p className="sm urgent ct">
                        <TriangleAlert className="i s" aria-hidden="true" />{" "}
                        {t("governance.residencyExcludes", {
                            count: [...excluded.values()].reduce((sum, count) => sum + count),
                            names: format([...excluded.keys()].slice(0, 10)),
                        })}
                    </p>
                )}
            </div>
            {isChanged && (
                <div className="row">
                    <Button variant="primary" size="small" disabled={action.busy || !loaded} onClick={save}>
                        {t("governance.save")}
                    </Button>
                    <Button size="small" onClick={() => setDraft(null)}>
                        {t("shell.cancel")}
                    </Button>
                </div>
            )}
            <PermissionHint id={id} text={whyNot} />
        </fieldset>
    );
}
