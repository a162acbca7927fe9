/** Who is in the call and who waits, with what hosts can do about them. */
import { Ellipsis, Hand, MicOff } from "lucide-react";
import { useState, type ReactNode } from "react";
import type { ActiveCall, ActiveCallState } from "../../client/calls/activeCall.ts";
import type { CallOrder } from "../../client/calls/callOrder.ts";
import type { Listener } from "../../client/calls/participants.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Menu, type MenuItem } from "../../design/Menu.tsx";
import { Name } from "../../design/Name.tsx";
import { Switch } from "../../design/Switch.tsx";
import { useStore } from "../../design/useStore.ts";
import { isGuest } from "../../model/names.ts";
import { isTelephone } from "../../model/telephones.ts";
import type { Person } from "../../model/timeline.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { TelephoneControls } from "./TelephoneControls.tsx";

/** More listeners are only counted. Those with a raised hand come first. */
const LISTENERS_SHOWN_MAX = 100;

const run = (action: Promise<unknown>): void => void action.catch(showError);

/** `children` are further actions of hosts. */
export function PeoplePanel({
    call,
    state,
    children,
}: {
    call: ActiveCall;
    state: ActiveCallState;
    children?: ReactNode;
}) {
    const t = useTranslation();
    const { order } = call;
    const { isHost, waiting } = useStore(order);
    const handsFirst = (one: Listener, other: Listener): number => Number(other.hand) - Number(one.hand);
    const listeners = [...state.listeners].sort(handsFirst);
    return (
        <div className="call-people">
            {waiting.length > 0 && <h3>{t("meetings.waitingCount", { count: waiting.length })}</h3>}
            <ul>
                {waiting.map((person) => (
                    <Row
                        key={person.id}
                        person={person}
                        note={isTelephone(person.id) ? t("telephones.unproven") : undefined}
                    >
                        <Answers order={order} people={[person]} />
                    </Row>
                ))}
            </ul>
            {waiting.length > 1 && <Answers order={order} people={waiting} />}
            {isHost && !order.isPhoneCall && <HostControls order={order}>{children}</HostControls>}
            <h3>{t("meetings.inCall", { count: state.participants.length })}</h3>
            <ul>
                {[...state.participants].sort(handsFirst).map((one) => (
                    <PersonRow key={one.id} order={order} of={one} />
                ))}
            </ul>
            {listeners.length > 0 && <h3>{t("meetings.listeners", { count: listeners.length })}</h3>}
            <ul>
                {listeners.slice(0, LISTENERS_SHOWN_MAX).map((one) => (
                    <PersonRow key={one.id} order={order} of={one} />
                ))}
            </ul>
        </div>
    );
}

/** The buttons for one or all people who wait. */
export function Answers({ order, people }: { order: CallOrder; people: readonly Person[] }) {
    const t = useTranslation();
    const ids = people.map(({ id }) => id);
    const denyAll = async (): Promise<void> => {
        for (const id of ids) await order.deny(id);
    };
    return (
        <span className="row">
            <Button size="small" variant="primary" onClick={() => run(order.admit(ids))}>
                {t(ids.length > 1 ? "meetings.admitAll" : "meetings.admit")}
            </Button>
            <Button size="small" onClick={() => run(denyAll())}>
                {t(ids.length > 1 ? "meetings.denyAll" : "meetings.deny")}
            </Button>
        </span>
    );
}

function HostControls({ order, children }: { order: CallOrder; children: ReactNode }) {
    const t = useTranslation();
    const { rules, locked, meetingId } = useStore(order);
    const [isEnding, setEnding] = useState(false);
    return (
        <div className="stack">
            <Switch
                label={t("meetings.muteAll")}
                checked={rules.mode !== "open"}
                onChange={(on) => run(order.setMode(on ? "muted" : "open"))}
            />
            <Switch
                label={t("meetings.townHall")}
                checked={rules.mode === "presenters"}
                onChange={(on) => run(order.setMode(on ? "presenters" : "muted"))}
            />
            {meetingId && (
                <Switch label={t("meetings.lock")} checked={locked} onChange={(on) => run(order.setLocked(on))} />
            )}
            {meetingId && <TelephoneControls order={order} meetingId={meetingId} />}
            <div className="row wrap">
                {children}
                <Button size="small" variant="outline-critical" onClick={() => setEnding(true)}>
                    {t("meetings.end")}
                </Button>
            </div>
            {isEnding && (
                <Question
                    title={t("meetings.endQuestion")}
                    hint={t("meetings.endHint")}
                    label={t("meetings.end")}
                    action={() => order.end()}
                    onClose={() => setEnding(false)}
                />
            )}
        </div>
    );
}

interface QuestionProps {
    title: string;
    hint: string;
    label: string;
    action: () => Promise<unknown>;
    onClose: () => void;
}

function Question({ title, hint, label, action, onClose }: QuestionProps) {
    const t = useTranslation();
    const footer = (
        <>
            <Button onClick={onClose}>{t("shell.cancel")}</Button>
            <Button variant="critical" onClick={() => run(action().then(onClose))}>
                {label}
            </Button>
        </>
    );
    return (
        <Dialog title={title} closeLabel={t("shell.close")} onClose={onClose} footer={footer}>
            <p>{hint}</p>
        </Dialog>
    );
}

function Row({ person, note, children }: { person: Person; note?: string; children: ReactNode }) {
    return (
        <li className="row" data-user={person.id}>
            <MxcAvatar id={person.id} name={person.name} mxc={person.avatar} size="s" />
            <span className="grow">
                <Name of={person.name} />
                {note && <span className="sm muted call-note">{note}</span>}
            </span>
            {children}
        </li>
    );
}

function PersonRow({ order, of }: { order: CallOrder; of: Listener & { muted?: boolean } }) {
    const t = useTranslation();
    const { isHost, meetingId } = useStore(order);
    const [isRemoving, setRemoving] = useState(false);
    const { id, name } = of.person;
    const [isOtherHost, isHeard] = [order.isHost(id), order.roleOf(id) === "speaker"];
    const notes = [
        of.own && t("calls.you"),
        meetingId && isOtherHost && t("meetings.host"),
        order.roleOf(id) === "muted" && t("meetings.mutedByHost"),
    ];
    const items: MenuItem[] = [];
    if (meetingId && order.outranks(id)) {
        if (!isGuest(id, order.ownUserId))
            items.push({
                label: t(isOtherHost ? "meetings.unmakeHost" : "meetings.makeHost"),
                onSelect: () => run(order.setHost(id, !isOtherHost)),
            });
        items.push({ label: t("meetings.remove"), danger: true, onSelect: () => setRemoving(true) });
    }
    const more = (
        <IconButton label={t("meetings.moreFor", { name })}>
            <Ellipsis className="i" aria-hidden="true" />
        </IconButton>
    );
    return (
        <Row person={of.person} note={notes.filter(Boolean).join(" · ")}>
            {of.hand && <Hand className="i" role="img" aria-label={t("calls.handRaised", { name })} />}
            {of.muted && <MicOff className="i s" role="img" aria-label={t("calls.isMuted")} />}
            {isHost && !isOtherHost && (
                <Button size="small" onClick={() => run(order.setHeard(id, !isHeard))}>
                    {t(isHeard ? "calls.mute" : "meetings.letSpeak")}
                </Button>
            )}
            {isHost && items.length > 0 && <Menu theme="dark" trigger={more} items={items} />}
            {isRemoving && (
                <Question
                    title={t("meetings.removeQuestion", { name })}
                    hint={t("meetings.removeHint")}
                    label={t("meetings.remove")}
                    action={() => order.remove(id)}
                    onClose={() => setRemoving(false)}
                />
            )}
        </Row>
    );
}
