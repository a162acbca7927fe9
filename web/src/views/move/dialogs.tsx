/** The dialogs in which the old and the new account agree to a move. */
import { useId, useState, type FormEvent, type ReactNode } from "react";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { isUserId, roomsWith, type MovePreview, type RoomIssue } from "../../model/moves.ts";
import { siteOf } from "../../model/sites.ts";
import { DAY_MS } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { useMoves } from "./useMoves.ts";

/** Longer lists of rooms are collapsed. */
const OPEN_ROOMS_MAX = 5;

const ISSUES: readonly [RoomIssue, TranslationKey][] = [
    ["residency", "move.residency"],
    ["no_invites", "move.noInvites"],
    ["excluded", "move.excluded"],
    ["rights", "move.rights"],
    ["history", "move.history"],
    ["creator", "move.creator"],
];

interface FrameProps {
    title: string;
    submit: string;
    busy: boolean;
    onSubmit(): void;
    onClose(): void;
    children: ReactNode;
}

function Frame({ title, submit, busy, onSubmit, onClose, children }: FrameProps) {
    const t = useTranslation();
    const form = useId();
    const send = (event: FormEvent): void => {
        event.preventDefault();
        if (!busy) onSubmit();
    };
    return (
        <Dialog
            title={title}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" type="submit" form={form} busy={busy} disabled={busy}>
                        {submit}
                    </Button>
                </>
            }
        >
            <form id={form} className="form move" onSubmit={send}>
                {children}
            </form>
        </Dialog>
    );
}

/** Asks for the address of an account at another site. */
function AddressDialog(props: {
    words: Record<"title" | "text" | "label" | "submit", string>;
    act(userId: string): Promise<void>;
    onClose(): void;
}) {
    const t = useTranslation();
    const list = useStore(useClient().sites);
    const action = useAsyncAction();
    const [typed, setTyped] = useState("");
    const { title, text, label, submit } = props.words;
    const send = (): void => {
        const id = typed.trim();
        const site = list && isUserId(id) && siteOf(list, id);
        if (!site || site === list.own) action.fail("move.notASite");
        else void action.run(() => props.act(id));
    };
    return (
        <Frame title={title} submit={submit} busy={action.busy} onSubmit={send} onClose={props.onClose}>
            <p>{text}</p>
            <Field
                label={label}
                name="other-account"
                hint={t("move.addressHint", { example: `@name:${list?.sites?.[0]?.server ?? "example.org"}` })}
                autoComplete="off"
                autoCapitalize="none"
                spellCheck={false}
                value={typed}
                onChange={(event) => setTyped(event.target.value)}
                error={action.error && t(action.error)}
            />
        </Frame>
    );
}

export function TakeOverDialog({ onClose }: { onClose(): void }) {
    const t = useTranslation();
    const moves = useMoves();
    const words = { title: t("move.here"), text: t("move.hereText"), label: t("move.old"), submit: t("move.takeOver") };
    return <AddressDialog words={words} act={(from) => moves.accept(from).then(onClose)} onClose={onClose} />;
}

export function MoveAwayDialog({ onClose }: { onClose(): void }) {
    const t = useTranslation();
    const moves = useMoves();
    const action = useAsyncAction();
    const [plan, setPlan] = useState<{ to: string; preview: MovePreview } | null>(null);
    if (!plan) {
        const words = {
            title: t("move.away"),
            text: t("move.awayText"),
            label: t("move.new"),
            submit: t("move.check"),
        };
        const act = async (to: string): Promise<void> => setPlan({ to, preview: await moves.preview(to) });
        return <AddressDialog words={words} act={act} onClose={onClose} />;
    }
    const { to, preview } = plan;
    const offer = (): void => void action.run(() => moves.offer(to).then(onClose));
    return (
        <Frame title={t("move.away")} submit={t("move.confirm")} busy={action.busy} onSubmit={offer} onClose={onClose}>
            <p>
                {t("move.summary", { to })}{" "}
                {t("move.roomCount", { count: preview.rooms.filter((room) => !room.obstacle).length })}
            </p>
            {!preview.keys_recoverable && <p className="notice urgent">{t("move.noRecoveryKey")}</p>}
            {ISSUES.map(([issue, words]) => (
                <RoomGroup key={issue} title={t(words)} rooms={roomsWith(preview, issue)} />
            ))}
            <p>{t("move.afterwards", { count: Math.round(preview.leave_after_ms / DAY_MS) })}</p>
            <p className="muted">{t("move.stays")}</p>
            <ErrorLine error={action.error} />
        </Frame>
    );
}

function RoomGroup({ title, rooms }: { title: string; rooms: readonly string[] }) {
    const client = useClient();
    if (rooms.length === 0) return null;
    return (
        <details open={rooms.length <= OPEN_ROOMS_MAX}>
            <summary>
                {title} ({rooms.length})
            </summary>
            <ul>
                {rooms.map((id) => (
                    <li key={id}>
                        <Name of={client.rooms.find(id)?.name ?? client.sdk.getRoom(id)?.name ?? id} />
                    </li>
                ))}
            </ul>
        </details>
    );
}
