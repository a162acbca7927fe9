/** An audience: rotas, groups, departments, roles, sites, rooms and people, and those of other sites. */
import { Plus, X } from "lucide-react";
import { useState } from "react";
import type { Schemas, Target } from "../../../client/alerts/api.ts";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import { Name } from "../../../design/Name.tsx";
import { useStore } from "../../../design/useStore.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { workLine } from "../../../model/colleagues.ts";
import { useClient } from "../../ClientContext.ts";
import { usePeople } from "../../people/usePeople.ts";
import { useTranslation } from "../../useTranslation.ts";
import { PersonName } from "../../parts/controls.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";
import { matcherOf } from "../../../model/folding.ts";

const KIND_LABELS: Record<Target["kind"], TranslationKey> = {
    everybody: "alerts.everybody",
    on_call: "alerts.onCall",
    group: "alerts.group",
    department: "alerts.department",
    role: "alerts.role",
    site: "alerts.site",
    room: "alerts.room",
    person: "alerts.person",
    place: "alerts.placeTag",
    remote: "alerts.otherSite",
};

const SHOWN_MAX = 60;

const keyOf = (target: Target): string => ("id" in target ? `${target.kind} ${target.id}` : target.kind);

interface Option {
    target: Target;
    name: string;
}

const isWholeSite = ({ target }: Option): boolean => target.kind === "remote" && !target.id.includes("/");

interface Props {
    audience: Target[];
    choices: Schemas["Choices"] | null;
    /** The kinds that can be chosen, if not all. */
    kinds?: Target["kind"][];
    /** Without it, the audience cannot be changed. */
    onChange?: (audience: Target[]) => void;
}

/** The audiences of a site whose link is cut are from its copy. */
function useRemoteOptions(): Option[] {
    const t = useTranslation();
    const sites = useServerData(alertsApiOf, ["remote choices"], (api) => api.remoteChoices()).value?.sites ?? [];
    return sites
        .filter(({ problem }) => problem !== "not_allowed")
        .flatMap((site) => {
            const option = (path: string, name: string): Option => ({
                target: { kind: "remote", id: site.server + path },
                name: `${site.name} · ${name}`,
            });
            return [
                option("", t("alerts.everybody")),
                ...site.rotas.map(({ id, name }) => option(`/on_call/${id}`, t("alerts.onDutyIn", { name }))),
                ...site.groups.map(({ id, name }) => option(`/group/${id}`, name)),
                ...site.departments.map((name) => option(`/department/${name}`, name)),
                ...site.roles.map((name) => option(`/role/${name}`, name)),
                ...site.sites.map((name) => option(`/site/${name}`, name)),
                ...(site.places ?? []).map(({ id, name }) => option(`/place/${id}`, name)),
            ];
        });
}

function useOptions(choices: Props["choices"]): Option[] {
    const t = useTranslation();
    const rooms = useStore(useClient().rooms).filter((room) => room.kind !== "person" && room.membership === "join");
    const remote = useRemoteOptions();
    const own = useStore(useClient().sites)?.own.name;
    return [
        {
            target: { kind: "everybody" },
            name: own && remote.length > 0 ? `${own} · ${t("alerts.everybody")}` : t("alerts.everybody"),
        },
        ...remote.filter(isWholeSite),
        ...(choices?.rotas ?? []).map(
            ({ id, name }): Option => ({ target: { kind: "on_call", id }, name: t("alerts.onDutyIn", { name }) }),
        ),
        ...(choices?.groups ?? []).map(({ id, name }): Option => ({ target: { kind: "group", id }, name })),
        ...(choices?.departments ?? []).map((id): Option => ({ target: { kind: "department", id }, name: id })),
        ...(choices?.roles ?? []).map((id): Option => ({ target: { kind: "role", id }, name: id })),
        ...(choices?.sites ?? []).map((id): Option => ({ target: { kind: "site", id }, name: id })),
        ...(choices?.places ?? []).map(({ id, name }): Option => ({ target: { kind: "place", id }, name })),
        ...rooms.map(({ id, name }): Option => ({ target: { kind: "room", id }, name })),
        ...remote.filter((option) => !isWholeSite(option)),
    ];
}

export function AudienceField({ audience, choices, kinds, onChange }: Props) {
    const t = useTranslation();
    const options = useOptions(choices);
    const [adding, setAdding] = useState(false);
    const without = (...targets: Target[]) => audience.filter((other) => !targets.map(keyOf).includes(keyOf(other)));
    const nameOf = (target: Target): string =>
        target.kind === "department" || target.kind === "role" || target.kind === "site"
            ? target.id
            : (options.find((option) => keyOf(option.target) === keyOf(target))?.name ??
              (target.kind === "remote" ? target.id : t(KIND_LABELS[target.kind])));
    return (
        <div className="row wrap">
            {audience.map((target) => (
                <button
                    key={keyOf(target)}
                    type="button"
                    className="chip on"
                    disabled={!onChange}
                    onClick={() => onChange?.(without(target))}
                >
                    {target.kind === "person" ? <PersonName id={target.id} /> : <Name of={nameOf(target)} />}
                    {onChange && <X className="i s" role="img" aria-label={t("alerts.remove")} />}
                </button>
            ))}
            {onChange && (
                <button type="button" className="chip" onClick={() => setAdding(true)}>
                    <Plus className="i s" aria-hidden="true" />
                    {t("alerts.addRecipients")}
                </button>
            )}
            {adding && (
                <TargetDialog
                    options={options}
                    kinds={kinds}
                    onClose={() => setAdding(false)}
                    onChoose={(...targets) => {
                        onChange?.([...without(...targets), ...targets]);
                        setAdding(false);
                    }}
                />
            )}
        </div>
    );
}

function TargetDialog(props: {
    options: Option[];
    kinds: Props["kinds"];
    onChoose: (...targets: Target[]) => void;
    onClose: () => void;
}) {
    const t = useTranslation();
    const [words, setWords] = useState("");
    const { people } = usePeople(words);
    const matches = matcherOf(words);
    const found = [
        ...props.options.filter(({ name }) => matches(name)).slice(0, SHOWN_MAX),
        ...people.slice(0, SHOWN_MAX).map(
            (person): Option => ({
                target: { kind: "person", id: person.id },
                name: [person.name, workLine(person)].filter(Boolean).join(" · "),
            }),
        ),
    ].filter(({ target }) => props.kinds?.includes(target.kind) ?? true);
    const allSites = props.options.filter((option) => option.target.kind === "everybody" || isWholeSite(option));
    const offersAllSites = allSites.length > 1 && !props.kinds && matches(t("alerts.everybodyAtAllSites"));
    return (
        <Dialog title={t("alerts.addRecipients")} closeLabel={t("shell.close")} onClose={props.onClose}>
            <Field
                label={t("alerts.searchRecipients")}
                hint={!props.kinds && t("alerts.audienceHint")}
                autoComplete="off"
                value={words}
                onChange={(event) => setWords(event.target.value)}
                onKeyDown={(event) =>
                    event.key === "Enter" && words.trim() && found[0] && props.onChoose(found[0].target)
                }
            />
            <div className="al-options">
                {offersAllSites && (
                    <button
                        type="button"
                        className="row"
                        onClick={() => props.onChoose(...allSites.map(({ target }) => target))}
                    >
                        {t("alerts.everybodyAtAllSites")}
                    </button>
                )}
                {found.map(({ target, name }) => (
                    <button key={keyOf(target)} type="button" className="row" onClick={() => props.onChoose(target)}>
                        <Name of={name} className="grow" />
                        {target.kind !== "everybody" && <span className="tag">{t(KIND_LABELS[target.kind])}</span>}
                    </button>
                ))}
            </div>
        </Dialog>
    );
}
