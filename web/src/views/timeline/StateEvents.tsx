/** State events. Several in a row are collapsed to one line, except for calls. */
import { Info, Lock, Phone, type LucideIcon } from "lucide-react";
import { useState } from "react";
import { formatDuration } from "../../model/files.ts";
import type { StateEventItem } from "../../model/timeline.ts";
import { Name } from "../../design/Name.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useTranslation } from "../useTranslation.ts";
import { Trans } from "../Trans.tsx";

const SHOWN_MAX = 3;
/** The lines about passed keys stand out, unless a crowd has received them. */
const RECIPIENTS_MAX = 5;

const WORDS: Record<StateEventItem["change"]["kind"], TranslationKey> = {
    joined: "timeline.joined",
    knocked: "timeline.knocked",
    left: "timeline.left",
    rejected: "timeline.rejected",
    created: "timeline.created",
    encrypted: "timeline.encryptedNow",
    avatar: "timeline.avatarChanged",
    topic: "timeline.topicChanged",
    handover: "timeline.handover",
    upgraded: "timeline.upgraded",
    pinned: "timeline.pinnedChanged",
    powers: "timeline.powersChanged",
    residency: "sites.residencyChanged",
    shared: "timeline.shared",
    called: "timeline.called",
    phoned: "timeline.phoned",
    invited: "timeline.invitedOne",
    removed: "timeline.removed",
    banned: "timeline.banned",
    unbanned: "timeline.unbanned",
    renamed: "timeline.renamed",
    "called-themselves": "timeline.calledThemselves",
};

const ICONS: Partial<Record<StateEventItem["change"]["kind"], LucideIcon>> = {
    encrypted: Lock,
    called: Phone,
    phoned: Phone,
};

function wordsOf({ change, own }: StateEventItem): TranslationKey {
    if (change.kind === "called" && own) return "timeline.calledByYou";
    return change.kind === "shared" && change.isRecent ? "timeline.sharedRecent" : WORDS[change.kind];
}

/** The sentence about a state event, the names in its gaps, and the duration of a call. */
export function describeStateEvent(item: StateEventItem) {
    const { change } = item;
    let name = item.sender.name;
    let other: string | null = null;
    if ("target" in change) other = change.target.name;
    if (change.kind === "renamed") other = change.name;
    if (change.kind === "handover") other = change.text;
    if (change.kind === "called-themselves") {
        name = change.before;
        other = change.after;
    }
    const duration = change.kind === "called" && change.durationMs ? formatDuration(change.durationMs) : null;
    return { key: wordsOf(item), name, other, duration };
}

function Line({ item }: { item: StateEventItem }) {
    const { key, name, other, duration } = describeStateEvent(item);
    const Icon = ICONS[item.change.kind] ?? Info;
    return (
        <div className="sys">
            <Icon className="i s" aria-hidden="true" />
            <span>
                <Trans of={key} name={<Name of={name} />} other={other === null ? null : <Name of={other} />} />
                {duration && ` · ${duration}`}
            </span>
        </div>
    );
}

/**
 * The lines about passed keys that are never folded: one for each recipient who is not part of a crowd. People whom
 * only that recipient names do not count, or anybody could hide their own line by making up others.
 */
function prominentNotices(items: readonly StateEventItem[]): Set<StateEventItem> {
    const recipients = new Map<string, { item: StateEventItem; hasOneSender: boolean }>();
    for (const item of items) {
        if (item.change.kind !== "shared") continue;
        const earlier = recipients.get(item.change.target.id);
        const hasOneSender = !earlier || (earlier.hasOneSender && earlier.item.sender.id === item.sender.id);
        // A recipient's own notice must not replace a colleague's.
        const shown = earlier && item.sender.id === item.change.target.id ? earlier.item : item;
        recipients.set(item.change.target.id, { item: shown, hasOneSender });
    }

    const namedOnlyBy = new Map<string, number>();
    for (const [id, { item, hasOneSender }] of recipients) {
        const sender = item.sender.id;
        if (hasOneSender && sender !== id) namedOnlyBy.set(sender, (namedOnlyBy.get(sender) ?? 0) + 1);
    }

    const isInCrowd = (id: string): boolean => recipients.size - (namedOnlyBy.get(id) ?? 0) > RECIPIENTS_MAX;
    return new Set([...recipients].flatMap(([id, { item }]) => (isInCrowd(id) ? [] : [item])));
}

export function StateEvents({ items }: { items: readonly StateEventItem[] }) {
    const t = useTranslation();
    const [open, setOpen] = useState(false);
    const notices = prominentNotices(items);
    const calls = items.filter(
        (item) => ["called", "phoned", "handover"].includes(item.change.kind) || notices.has(item),
    );
    const count = items.length - calls.length;
    const isFolded = count > SHOWN_MAX && !open;
    return (
        <div>
            {isFolded && (
                <div className="sys">
                    <Info className="i s" aria-hidden="true" />
                    <button type="button" className="unfold" onClick={() => setOpen(true)}>
                        {t("timeline.happenings", { count })}
                    </button>
                </div>
            )}
            {(isFolded ? calls : items).map((item) => (
                <Line key={item.key} item={item} />
            ))}
        </div>
    );
}
