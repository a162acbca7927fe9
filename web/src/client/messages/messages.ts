/** Actions on messages: react, edit, delete, pin, forward. Everything is sent through the outbox. */
import type { MatrixClient, MatrixEvent } from "matrix-js-sdk";
import {
    type ComposedPreview,
    editContent,
    forwardContent,
    messageContent,
    reactionContent,
    type Content,
    type Mention,
    type ReplyTo,
    type ThreadPosition,
    type Urgency,
} from "../../model/compose.ts";
import { fileAddresses } from "../../model/fileAddresses.ts";
import { jsonBytes, CONTENT_BYTES_MAX, splitText } from "../../model/splitText.ts";
import type { MessageItem, Person, Reaction } from "../../model/timeline.ts";
import { WritableStore } from "../../model/store.ts";
import { cleanName, localpart } from "../../model/names.ts";
import { personOf } from "../events/eventToItem.ts";
import { toFailure } from "../failures.ts";
import type { MessageFiles } from "../media/messageFiles.ts";
import { type AttachedFile, COPIED_FILES } from "../../continuity/outbox/item.ts";
import type { SessionOutbox } from "./outbox.ts";
import type { Keyring } from "../keyring/keyring.ts";
import { readerships } from "../timeline/readReceipts.ts";
import { MemberNames } from "../rooms/memberNames.ts";
import type { Histories } from "../history/histories.ts";
import type { MessageSource } from "../history/messageSource.ts";
import { foldCase, spellingsOf, startPatternOf } from "../../model/folding.ts";

export interface MessageDraft {
    text: string;
    mentions: readonly Mention[];
    reply?: ReplyTo | null;
    thread?: string | null;
    urgency?: Urgency | null;
    preview?: ComposedPreview | null;
}

/** What this user may do with a message. */
export interface MessagePermissions {
    react: boolean;
    write: boolean;
    edit: boolean;
    remove: boolean;
    pin: boolean;
}

export class Messages {
    /** Messages that were deleted on this page, while the deletion can still be undone. */
    readonly pendingDeletions = new WritableStore<ReadonlySet<string>>(new Set());
    readonly memberNames = new MemberNames();

    constructor(
        private readonly client: MatrixClient,
        private readonly outbox: SessionOutbox,
        private readonly files: MessageFiles,
        private readonly keyring: Keyring,
        private readonly histories: Histories,
        private readonly source: MessageSource,
    ) {}

    async sendText(roomId: string, draft: MessageDraft): Promise<void> {
        for (const content of this.textContents(roomId, draft)) await this.send(roomId, "m.room.message", content);
    }

    /** The messages for a text: several if it is too long for one. */
    textContents(roomId: string, { text, mentions, reply, thread, urgency, preview }: MessageDraft): Content[] {
        const place = thread ? this.#threadPosition(roomId, thread) : null;
        const [first = "", ...others] = this.splitText(text, mentions);
        return [
            messageContent({ text: first, mentions, reply, thread: place, urgency, preview, me: this.#me }),
            ...others.map((part) => messageContent({ text: part, mentions, thread: place, me: this.#me })),
        ];
    }

    /** The parts into which a text is split. */
    splitText(text: string, mentions: readonly Mention[] = []): string[] {
        return splitText(text, (part) => messageContent({ text: part, mentions, me: this.#me }));
    }

    send(roomId: string, type: string, content: Content): Promise<string> {
        return this.outbox.submit(roomId, type, content);
    }

    /** Sends the copy of a message. In an encrypted room, it gets its own files, which have its lifetime. */
    forward(roomId: string, type: string, content: Content): Promise<string> {
        const isEncrypted = this.client.getRoom(roomId)?.hasEncryptionStateEvent() ?? true;
        const needsCopies = isEncrypted && type === "m.room.message" && fileAddresses(content).length > 0;
        const parts = needsCopies ? [{ part: COPIED_FILES, name: "", blob: new Blob() }] : [];

        return this.outbox.submit(roomId, type, content, parts);
    }

    /** Sends a message with a file. The file is uploaded first. */
    async sendFile(
        roomId: string,
        content: Content,
        file: { name: string; blob: Blob; thumbnail: Blob | null },
    ): Promise<void> {
        const parts: AttachedFile[] = [{ part: "file", name: file.name, blob: file.blob }];
        if (file.thumbnail) parts.push({ part: "thumbnail", name: file.name, blob: file.thumbnail });
        const txnId = await this.outbox.submit(roomId, "m.room.message", content, parts);
        this.files.addOwn(txnId, file.blob, file.thumbnail);
    }

    threadPosition(roomId: string, thread: string | null): ThreadPosition | null {
        return thread ? this.#threadPosition(roomId, thread) : null;
    }

    /**
     * Edits a message. Returns the reason if that is impossible: the new text is too long, or the message is not
     * loaded.
     */
    edit(
        roomId: string,
        item: MessageItem,
        text: string,
        mentions: readonly Mention[],
        original?: Content,
    ): "long" | "not-found" | Promise<string> {
        const old = this.contentOf(roomId, item) ?? original ?? {};
        // Without its original content, a file message would become a text message.
        if (!old.msgtype && item.content.type !== "text") return "not-found";
        const answered = this.#find(roomId, item.replyTo)?.getSender();
        const reply = item.replyTo && answered ? { eventId: item.replyTo, sender: answered } : null;
        const edit = editContent(item.eventId!, { text, mentions, reply, me: this.#me }, item.mentions, old);
        if (jsonBytes(edit) > CONTENT_BYTES_MAX) return "long";
        return this.send(roomId, "m.room.message", edit);
    }

    /** Undefined until the message is loaded and decrypted. */
    contentOf(roomId: string, item: MessageItem): Content | undefined {
        const event = this.source.presentEvent(roomId, item.eventId ?? "");
        return event?.type === "m.room.message" ? event.content : undefined;
    }

    /** Adds a reaction, or removes the user's own. */
    react(roomId: string, item: MessageItem, key: string): void {
        const mine = item.reactions.find((one) => one.key === key)?.mine ?? null;
        if (mine?.startsWith("~")) void this.outbox.discard(mine.slice(1));
        else if (mine) void this.redact(roomId, mine);
        else if (item.eventId) void this.send(roomId, "m.reaction", reactionContent(item.eventId, key));
    }

    redact(roomId: string, eventId: string): Promise<string> {
        return this.send(roomId, "m.room.redaction", { redacts: eventId });
    }

    /** Deletes a message after a delay. Call the returned function to undo it. */
    redactAfter(roomId: string, eventId: string, afterMs: number): () => void {
        const change = (add: boolean): void => {
            const ids = new Set(this.pendingDeletions.getSnapshot());
            if (add) ids.add(eventId);
            else ids.delete(eventId);
            this.pendingDeletions.set(ids);
        };
        const go = (): void => {
            clearTimeout(timer);
            removeEventListener("pagehide", go);
            // The message stays hidden until the outbox has stored the deletion.
            void this.redact(roomId, eventId).finally(() => change(false));
        };
        const timer = setTimeout(go, afterMs);
        addEventListener("pagehide", go);
        change(true);
        return () => {
            clearTimeout(timer);
            removeEventListener("pagehide", go);
            change(false);
        };
    }

    permissions(roomId: string, item: MessageItem): MessagePermissions {
        const room = this.client.getRoom(roomId);
        const state = room?.currentState;
        const may = (type: string): boolean => state?.maySendEvent(type, this.#me) ?? false;
        const there = item.eventId !== null && item.content.type !== "deleted";
        const write = may("m.room.message") && room?.getMyMembership() === "join";
        const others = state?.hasSufficientPowerLevelFor("redact", room?.getMember(this.#me)?.powerLevel ?? 0) ?? false;
        const editable =
            item.content.type === "text"
                ? item.content.style !== "notice"
                : "caption" in item.content && item.content.type !== "voice";
        return {
            react: there && may("m.reaction") && item.content.type !== "locked",
            write,
            edit: there && write && item.own && editable,
            remove: there && may("m.room.redaction") && (item.own || others),
            pin: there && this.mayPin(roomId),
        };
    }

    mayPin(roomId: string): boolean {
        return this.client.getRoom(roomId)?.currentState.maySendStateEvent("m.room.pinned_events", this.#me) ?? false;
    }

    /** Returns true if this user may mention everybody in the room. */
    mayMentionRoom(roomId: string): boolean {
        const room = this.client.getRoom(roomId);
        const level = room?.getMember(this.#me)?.powerLevel ?? 0;
        return room?.currentState.mayTriggerNotifOfType("room", this.#me) ?? level >= 50;
    }

    /** The ids of the pinned messages, in the order in which they were pinned. */
    pinned(roomId: string): string[] {
        const pinned = this.client
            .getRoom(roomId)
            ?.currentState.getStateEvents("m.room.pinned_events", "")
            ?.getContent().pinned as unknown;
        return Array.isArray(pinned)
            ? pinned.filter((one): one is string => typeof one === "string").slice(0, 100)
            : [];
    }

    async pin(roomId: string, eventId: string, pin: boolean): Promise<void> {
        const others = this.pinned(roomId).filter((id) => id !== eventId);
        try {
            await this.client.sendStateEvent(
                roomId,
                "m.room.pinned_events" as never,
                { pinned: pin ? [...others, eventId] : others } as never,
                "",
            );
        } catch (error) {
            throw toFailure(error);
        }
    }

    /** The copy of a message that is forwarded; null if the message is not loaded. */
    copyOf(roomId: string, item: MessageItem): { type: string; content: Content } | null {
        const event = this.source.presentEvent(roomId, item.eventId ?? "");
        return event ? { type: event.type, content: forwardContent(structuredClone(event.content)) } : null;
    }

    readBy(roomId: string, eventId: string): Person[] {
        const history = this.histories.of(roomId);
        const held = history?.held.find(eventId);
        if (!history || !held) return [];

        const { events } = (held.root ? history.threadOf(held.root) : history.timeline).shown;
        const found = readerships(history, held.scope, events, this.keyring.requests, (one) => one === held);
        const ids = found.get(eventId)?.readers ?? [];
        return ids.map((id) => personOf(history.room, id)).sort((a, b) => a.name.localeCompare(b.name));
    }

    /** The users who reacted, this user first. */
    reactedBy(roomId: string, reaction: Reaction, most: number): Person[] {
        const room = this.client.getRoom(roomId);
        return room ? reaction.people.slice(0, most).map((id) => personOf(room, id)) : [];
    }

    /** Members whose name or user id starts with what was typed. */
    searchMembers(roomId: string, typed: string, most: number): Person[] {
        const room = this.client.getRoom(roomId);
        if (!room) return [];
        const wanted = startPatternOf(foldCase(typed));
        const found: { person: Person; rank: number }[] = [];
        for (const member of room.getJoinedMembers()) {
            if (member.userId === this.#me) continue;
            const id = localpart(member.userId);
            const at = Math.max(...spellingsOf(cleanName(member.name, id)).map((name) => name.search(wanted)));
            const rank = at >= 0 ? Math.min(at, 1) : foldCase(id).search(wanted) === 0 ? 2 : -1;
            if (rank >= 0) found.push({ person: personOf(room, member.userId), rank });
        }
        return found
            .sort((a, b) => a.rank - b.rank || a.person.name.localeCompare(b.person.name))
            .slice(0, most)
            .map((one) => one.person);
    }

    /** The name of a current or former member, otherwise null. */
    memberName(roomId: string, userId: string): string | null {
        return this.memberNames.find(this.client.getRoom(roomId), userId);
    }

    nameOf(roomId: string, userId: string): string {
        const room = this.client.getRoom(roomId);
        return room ? personOf(room, userId).name : localpart(userId);
    }

    get #me(): string {
        return this.client.getSafeUserId();
    }

    #find(roomId: string, eventId: string | null): MatrixEvent | undefined {
        return eventId ? this.histories.find(roomId, eventId) : undefined;
    }

    #threadPosition(roomId: string, root: string): ThreadPosition {
        return { root, last: this.histories.of(roomId)?.held.repliesTo(root).at(-1)?.id ?? root };
    }
}
