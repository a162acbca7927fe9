/** The details, devices and actions of an account. */
import { Ellipsis, Lock, LockOpen, MessageSquare, KeyRound } from "lucide-react";
import { useState } from "react";
import type { Person, PersonDetails } from "../../../client/admin/admin.ts";
import { formatBytes, formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { mayRestrict } from "../../../model/admin/accounts.ts";
import { localpart } from "../../../model/names.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { Menu, type MenuItem } from "../../../design/Menu.tsx";
import { Name } from "../../../design/Name.tsx";
import { useClient } from "../../ClientContext.ts";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { Link } from "../../Link.tsx";
import { MxcAvatar } from "../../MxcAvatar.tsx";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { SidePanel } from "../parts/PageLayout.tsx";
import { Devices } from "./Devices.tsx";
import { AccountLabels } from "./AccountLabels.tsx";
import { HistoryFact } from "./HistoryFact.tsx";
import type { PersonAction } from "./personAction.ts";
import { PersonActions } from "./PersonActions.tsx";
import { SignInWays } from "./SignInWays.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

interface Props {
    userId: string;
    onChange: (person: Person) => void;
    onReload: () => void;
}

export function PersonPanel({ userId, onChange, onReload }: Props) {
    const t = useTranslation();
    const { value, failure, load, set } = useServerData(adminApiOf, ["person", userId], (admin) =>
        admin.call("get", "/people/{user_id}", { path: { user_id: userId } }),
    );
    const [act, setAct] = useState<PersonAction | null>(null);
    const changed = (person: Person): void => {
        if (value) set({ ...value, person });
        onChange(person);
        void load();
    };
    return (
        <SidePanel title={t("adminPeople.person")} section="people">
            {!value && failure && <ErrorLine error={errorMessage(failure)} />}
            {value && (
                <>
                    <Head details={value} onAct={setAct} />
                    <RestrictionHint person={value.person} />
                    {!value.person.deactivated && <Devices details={value} onAct={setAct} />}
                    {!value.person.deactivated && !value.person.guest && <SignInWays userId={userId} />}
                    <Facts details={value} />
                    <div className="row wrap">
                        <Link to={{ page: "admin", section: "leaving", item: userId }} className="btn">
                            {t("adminLeaving.open")}
                        </Link>
                        <LockButton person={value.person} onAct={setAct} />
                    </div>
                    {act && (
                        <PersonActions
                            act={act}
                            details={value}
                            onChanged={changed}
                            onReload={() => {
                                void load();
                                onReload();
                            }}
                            onClose={() => setAct(null)}
                        />
                    )}
                </>
            )}
        </SidePanel>
    );
}

/** Why this account cannot be restricted. */
function RestrictionHint({ person }: { person: Person }) {
    const t = useTranslation();
    const client = useClient();
    const may = mayRestrict(person, person.user_id === client.session.userId);
    if (may === "own") return <p className="hint">{t("adminPeople.ownAccount")}</p>;
    if (may === "administrator") return <p className="hint">{t("adminPeople.rightsFirst")}</p>;
    if (may === "closed")
        return <p className="hint">{t(person.erased ? "adminPeople.closedErased" : "adminPeople.closedText")}</p>;
    return null;
}

function Head({ details, onAct }: { details: PersonDetails; onAct: (act: PersonAction) => void }) {
    const t = useTranslation();
    const client = useClient();
    const { person } = details;
    const action = useAsyncAction();
    const own = person.user_id === client.session.userId;
    const may = mayRestrict(person, own);
    const name = person.display_name?.trim() || localpart(person.user_id);
    const talk = async (): Promise<void> => {
        let room = "";
        if (
            await action.run(async () => {
                room = await client.actions.openDirect(person.user_id);
            })
        )
            router.go({ page: "chats", room });
    };
    const items: (MenuItem | "line")[] = [
        {
            label: t(person.administrator ? "adminPeople.takeRights" : "adminPeople.giveRights"),
            disabled: person.guest,
            onSelect: () => onAct({ kind: "rights" }),
        },
        {
            label: t("adminPeople.logOut"),
            disabled: details.devices.length === 0,
            onSelect: () => onAct({ kind: "log-out" }),
        },
        { label: t("adminLeaving.lostPhone"), onSelect: () => onAct({ kind: "lost-phone" }) },
        {
            label: t(person.suspended ? "adminPeople.unsuspend" : "adminPeople.suspend"),
            disabled: may !== "yes",
            onSelect: () => onAct({ kind: "suspend" }),
        },
        ...(person.invitation_expires_at_ms
            ? [{ label: t("adminPeople.withdraw"), onSelect: () => onAct({ kind: "withdraw" }) }]
            : []),
        "line",
        {
            label: t("adminPeople.close"),
            danger: true,
            disabled: may !== "yes",
            onSelect: () => onAct({ kind: "close" }),
        },
    ];
    return (
        <>
            <div className="person-head">
                <MxcAvatar id={person.user_id} name={name} mxc={person.avatar_url} size="xl" />
                <div className="grow">
                    <h3>
                        <Name of={name} />
                    </h3>
                    <div className="sm dim person-address">{person.user_id}</div>
                    <AccountLabels person={person} />
                </div>
            </div>
            {!person.deactivated && (
                <div className="row">
                    {!own && (
                        <Button size="small" className="grow" disabled={action.busy} onClick={() => void talk()}>
                            <MessageSquare className="i s" aria-hidden="true" />
                            {t("adminPeople.write")}
                        </Button>
                    )}
                    <Button size="small" className="grow" onClick={() => onAct({ kind: "password" })}>
                        <KeyRound className="i s" aria-hidden="true" />
                        {t(person.has_password ? "adminPeople.password" : "adminPeople.newLink")}
                    </Button>
                    <Menu
                        items={items}
                        trigger={
                            <IconButton label={t("adminPeople.moreActs")}>
                                <Ellipsis className="i" aria-hidden="true" />
                            </IconButton>
                        }
                    />
                </div>
            )}
            <ErrorLine error={action.error} />
        </>
    );
}

function Facts({ details }: { details: PersonDetails }) {
    const t = useTranslation();
    const language = useLanguage();
    const { person, contacts, groups, pushers, history } = details;
    return (
        <div>
            <h4>{t("adminPeople.known")}</h4>
            <dl className="kv">
                <dt>{t("adminPeople.since")}</dt>
                <dd>{formatDateTime(person.created_at_ms, language)}</dd>
                {person.invitation_expires_at_ms && (
                    <>
                        <dt>{t("adminPeople.invitedUntil")}</dt>
                        <dd>{formatDateTime(person.invitation_expires_at_ms, language)}</dd>
                    </>
                )}
                {groups.length > 0 && (
                    <>
                        <dt>{t("admin.groups")}</dt>
                        <dd>
                            {groups.map((group) => (
                                <span key={group.group_id} className="line-each">
                                    <Link to={{ page: "admin", section: "groups", item: group.group_id }}>
                                        <Name of={group.name} />
                                    </Link>
                                </span>
                            ))}
                        </dd>
                    </>
                )}
                <dt>{t("adminPeople.rooms")}</dt>
                <dd>{formatCount(details.joined_rooms, language)}</dd>
                <dt>{t("adminPeople.files")}</dt>
                <dd>
                    {details.media_files === 0
                        ? formatCount(0, language)
                        : `${formatCount(details.media_files, language)} · ${formatBytes(details.media_bytes, language)}`}
                </dd>
                <HistoryFact history={history} />
                {contacts.map((one) => [
                    <dt key={`${one.address} head`}>
                        {t(one.medium === "email" ? "adminPeople.mail" : "adminPeople.phone")}
                    </dt>,
                    <dd key={one.address}>
                        <bdi className="person-address">{one.address}</bdi>
                    </dd>,
                ])}
                {pushers.length > 0 && (
                    <>
                        <dt>{t("adminPeople.pushes")}</dt>
                        <dd>
                            {pushers
                                .map((one) => one.device_display_name || one.app_display_name || one.app_id)
                                .join(", ")}
                        </dd>
                    </>
                )}
            </dl>
        </div>
    );
}

function LockButton({ person, onAct }: { person: Person; onAct: (act: PersonAction) => void }) {
    const t = useTranslation();
    const client = useClient();
    if (mayRestrict(person, person.user_id === client.session.userId) !== "yes") return null;
    return (
        <div>
            <Button variant={person.locked ? "default" : "outline-critical"} onClick={() => onAct({ kind: "lock" })}>
                {person.locked ? (
                    <LockOpen className="i" aria-hidden="true" />
                ) : (
                    <Lock className="i" aria-hidden="true" />
                )}
                {t(person.locked ? "adminPeople.unlock" : "adminPeople.lock")}
            </Button>
        </div>
    );
}
