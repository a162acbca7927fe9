/** The card of a user: profile, keys, and actions. */
import { Copy, Ellipsis, Mail, MessageSquare, Phone } from "lucide-react";
import { Suspense, useMemo } from "react";
import { lazy } from "../lazy.tsx";
import { archive, isArchiveAccount } from "../../client/compliance/status.ts";
import { IgnoredStore, People } from "../../client/people/people.ts";
import { workLine } from "../../model/colleagues.ts";
import { phoneUrl } from "../../model/organisation.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Menu } from "../../design/Menu.tsx";
import { Name } from "../../design/Name.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { openReport, type OpenCard } from "./personStore.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { StatusText } from "./PersonSummary.tsx";
import { RoomMembership } from "./RoomMembership.tsx";
import { useProfile } from "../data/useProfile.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import MovedNotice from "../sites/MovedNotice.tsx";
import { SiteTag } from "../sites/SiteTag.tsx";
import "./people.css";

const CallPerson = lazy(() => language.loadNamespace("calls").then(() => import("../calls/CallPerson.tsx")));
const CallDeskPhone = lazy(() => language.loadNamespace("calls").then(() => import("../calls/CallDeskPhone.tsx")));
const PersonKeys = lazy(() => language.loadNamespace("keys").then(() => import("../security/PersonKeys.tsx")));
const DutyTags = lazy(() => language.loadNamespace("alerts").then(() => import("../alerts/onCall/DutyTags.tsx")));
const ArchiveCard = lazy(() => language.loadNamespace("records").then(() => import("../records/ArchiveCard.tsx")));
const SHARED_ROOMS_SHOWN = 6;

export default function Card(props: OpenCard & { onClose: () => void }) {
    const sealed = useStore(archive);
    const ownId = useClient().session.userId;
    if (props.userId === ownId.replace(/^@[^:]*/, "@_alerts")) return <ServerCard onClose={props.onClose} />;
    if (!sealed || !isArchiveAccount(sealed, props.userId)) return <PersonCard {...props} />;
    return (
        <Suspense fallback={null}>
            <ArchiveCard archive={sealed} userId={props.userId} onClose={props.onClose} />
        </Suspense>
    );
}

/** The server's own user, which sends alerts and looks after the rooms of groups. */
function ServerCard({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    return (
        <Dialog title="Alphorn" closeLabel={t("shell.close")} onClose={onClose}>
            <p>{t("people.server")}</p>
        </Dialog>
    );
}

function PersonCard({ userId, roomId, onClose }: OpenCard & { onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const { profile, unknown } = useProfile(userId);
    const ignoredStore = useMemo(() => new IgnoredStore(client.sdk), [client]);
    const ignored = useStore(ignoredStore).includes(userId);
    const action = useAsyncAction();
    const own = userId === client.session.userId;
    const talk = async (): Promise<void> => {
        let room = "";
        if (
            await action.run(async () => {
                room = await client.actions.openDirect(userId);
            })
        ) {
            onClose();
            router.go({ page: "chats", room });
        }
    };
    const copy = (): void => {
        navigator.clipboard?.writeText(userId).then(
            () => toasts.show({ title: t("people.copied") }),
            () => toasts.show({ title: t("details.linkFailed") }),
        );
    };
    return (
        <Dialog title={t("people.card", { name: profile.name })} closeLabel={t("shell.close")} onClose={onClose}>
            <div className="person-head">
                <MxcAvatar id={userId} name={profile.name} mxc={profile.avatar} size="xl" presence={profile.presence} />
                <div className="grow">
                    <h3>
                        <Name of={profile.name} />
                    </h3>
                    <SiteTag userId={userId} always />
                    {workLine(profile) && (
                        <p className="muted">
                            <bdi>{workLine(profile)}</bdi>
                        </p>
                    )}
                    <Suspense fallback={null}>
                        <DutyTags userId={userId} />
                    </Suspense>
                    {profile.status && (
                        <p>
                            <StatusText status={profile.status} />
                        </p>
                    )}
                    {profile.presence && (
                        <div className="sm muted">
                            {t(profile.presence === "here" ? "people.present" : "people.absent")}
                        </div>
                    )}
                </div>
            </div>
            {profile.movedTo && <MovedNotice userId={userId} onOpen={onClose} />}
            {unknown && <p className="muted">{t("people.unknown")}</p>}
            {ignored && <p className="muted">{t("people.ignored")}</p>}
            <div className="row wrap">
                {own ? (
                    <Button
                        onClick={() => {
                            onClose();
                            router.go({ page: "settings", section: "profile" });
                        }}
                    >
                        {t("people.editProfile")}
                    </Button>
                ) : (
                    <>
                        <Button variant="primary" disabled={action.busy || unknown} onClick={() => void talk()}>
                            <MessageSquare className="i" aria-hidden="true" />
                            {t("people.message")}
                        </Button>
                        {!unknown && (
                            <Suspense fallback={null}>
                                <CallPerson userId={userId} onCall={onClose} />
                            </Suspense>
                        )}
                        {profile.extension && <Extension userId={userId} number={profile.extension} onCall={onClose} />}
                        {profile.phone && profile.phone !== profile.extension && <PhoneLink number={profile.phone} />}
                        {profile.email && (
                            <a className="btn" href={`mailto:${profile.email}`}>
                                <Mail className="i" aria-hidden="true" />
                                {profile.email}
                            </a>
                        )}
                        <Menu
                            trigger={
                                <IconButton label={t("details.more")}>
                                    <Ellipsis className="i" aria-hidden="true" />
                                </IconButton>
                            }
                            items={[
                                {
                                    label: t(ignored ? "people.unignore" : "people.ignore"),
                                    disabled: action.busy,
                                    onSelect: () =>
                                        void action.run(() => new People(client.sdk).setIgnored(userId, !ignored)),
                                },
                                {
                                    label: t("people.report"),
                                    onSelect: () => openReport({ kind: "person", userId, name: profile.name }),
                                },
                            ]}
                        />
                    </>
                )}
            </div>
            <ErrorLine error={action.error} />
            {!own && (
                <Suspense fallback={null}>
                    <PersonKeys userId={userId} onOpen={onClose} />
                </Suspense>
            )}
            {roomId && <RoomMembership roomId={roomId} userId={userId} name={profile.name} />}
            {!own && profile.sharedRooms.length > 0 && <SharedRooms rooms={profile.sharedRooms} onOpen={onClose} />}
            <p className="row tight sm dim">
                <span className="mono person-address">{userId}</span>
                <IconButton label={t("people.copyAddress")} className="small-ib" onClick={copy}>
                    <Copy className="i s" aria-hidden="true" />
                </IconButton>
            </p>
        </Dialog>
    );
}

function PhoneLink({ number }: { number: string }) {
    return (
        <a className="btn" href={phoneUrl(number)}>
            <Phone className="i" aria-hidden="true" />
            {number}
        </a>
    );
}

function Extension(props: { userId: string; number: string; onCall: () => void }) {
    const link = <PhoneLink number={props.number} />;
    return (
        <Suspense fallback={link}>
            <CallDeskPhone {...props} link={link} />
        </Suspense>
    );
}

function SharedRooms({ rooms, onOpen }: { rooms: readonly string[]; onOpen: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const all = useStore(client.rooms);
    const known = all.filter((room) => rooms.includes(room.id) && room.kind === "room").slice(0, SHARED_ROOMS_SHOWN);
    if (known.length === 0) return null;
    return (
        <section className="stack">
            <h4>{t("people.together")}</h4>
            <ul className="person-rooms">
                {known.map((room) => (
                    <li key={room.id}>
                        <Link to={{ page: "chats", room: room.id }} className="row" onClick={onOpen}>
                            <MxcAvatar id={room.id} name={room.name} mxc={room.avatar} kind="room" size="x" />
                            <Name of={room.name} className="ell" />
                        </Link>
                    </li>
                ))}
            </ul>
        </section>
    );
}
