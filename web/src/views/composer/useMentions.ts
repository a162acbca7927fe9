/** Whom the text in the message field mentions: chosen suggestions, and typed names that fit one member. */
import { useMemo, useState, useSyncExternalStore } from "react";
import { colleaguesOf } from "../../client/people/colleagues.ts";
import { mentionable, type Mentionable } from "../../client/rooms/mentionable.ts";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { t } from "../../i18n/i18n.ts";
import { logged } from "../../model/failureLog.ts";
import { mentionStarts, type Mention } from "../../model/mentions.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { findMentions, type TypedMentions, type UnclearMention } from "../../model/typedMentions.ts";
import { useClient } from "../ClientContext.ts";
import { useAllMembers } from "../data/useAllMembers.ts";
import { useConnectionStatus } from "../state/connection.ts";

const MEMBERS_WAIT_MS = 15_000;
const NOT_NEEDED: Mentionable = { members: [], isComplete: true };

const ignoreChanges = () => (): void => undefined;

export interface Mentions {
    unclear: readonly UnclearMention[];
    /** Unclear names may still turn out to be those of members. */
    isLoading: boolean;
    /** The mentions for sending. Waits for the members if necessary. Null if the author has to look at a name first. */
    settle(): readonly Mention[] | Promise<readonly Mention[] | null>;
}

export function useMentions(timeline: Timeline, text: string, editing: MessageItem | null): Mentions {
    const client = useClient();
    const { roomId, threadId } = timeline;
    const chosen = useStore(client.drafts.of(roomId, threadId).mentions);
    const isOffline = useConnectionStatus().state === "offline";
    // A second attempt sends the message, even if the members never arrive.
    const [hasWaited, setHasWaited] = useState(false);
    const isNeeded = useMemo(() => mentionStarts(text).length > 0, [text]);

    // Subscribing loads the list.
    const list = colleaguesOf(client);
    const colleagues = useSyncExternalStore(isNeeded ? list.subscribe : ignoreChanges, () => list.getSnapshot().people);

    const version = useAllMembers(roomId, isNeeded);
    const isLoaded = client.sdk.getRoom(roomId)?.membersLoaded();
    const known = useMemo(
        () => (isNeeded ? mentionable(client.sdk, roomId) : NOT_NEEDED),
        [client, roomId, isNeeded, version, isLoaded, colleagues],
    );

    const find = (people: Mentionable): TypedMentions => {
        const earlier = editing?.mentions ?? [];
        const named = earlier.map((id) => ({ id, name: client.messages.nameOf(roomId, id) }));

        return findMentions(text, { ...people, colleagues, earlier, chosen: [...chosen, ...named] });
    };
    const { mentions, unclear } = find(known);
    const isLoading = unclear.length > 0 && !known.isComplete && !isOffline && !hasWaited;

    const waitForMembers = async (): Promise<readonly Mention[] | null> => {
        const loading = client.sdk.getRoom(roomId)?.loadMembersIfNeeded().catch(logged("useMentions"));
        await Promise.race([loading, new Promise((resolve) => setTimeout(resolve, MEMBERS_WAIT_MS))]);

        const found = find(mentionable(client.sdk, roomId));
        if (found.unclear.length === 0) return found.mentions;

        setHasWaited(true);
        toasts.show({ title: t("composer.checkMention", { name: found.unclear[0]!.text }) });
        return null;
    };

    return { unclear, isLoading, settle: () => (isLoading ? waitForMembers() : mentions) };
}
