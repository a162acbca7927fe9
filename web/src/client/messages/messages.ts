/** Actions on messages: react, edit, delete, pin, forward. Everything is sent through the outbox. */
import type { MatrixClient, MatrixEvent } from "matrix-js-sdk";
import {
    editContent,
    forwardContent,
    inContext,
    messageContent,
    reactionContent,
    type Content,
    type Mention,
    type ThreadPosition,
    type MessageInput,
} from "../../model/compose.ts";
import type { Draft, Place } from "../../model/draft.ts";
import { fileAddresses } from "../../model/fileAddresses.ts";
import { jsonBytes, CONTENT_BYTES_MAX, splitText } from "../../model/splitText.ts";
import type { MessageItem, Person, Reaction } from "../../model/timeline.ts";
import { cleanName, localpart } from "../../model/names.ts";
import { personOf } from "../events/eventToItem.ts";
import { toFailure } from "../failures.ts";
import type { MessageFiles } from "../media/messageFiles.ts";
import { type AttachedFile, COPIED_FILES, DELETION, type NewEvent } from "../../continuity/outbox/item.ts";
import { logged } from "../../model/failureLog.ts";
import type { SessionOutbox } from "./outbox.ts";
import type { Keyring } from "../keyring/keyring.ts";
import { readerships } from "../timeline/readReceipts.ts";
import { MemberNames } from "../rooms/memberNames.ts";
import type { Histories } from "../history/histories.ts";
import type { MessageSource } from "../history/messageSource.ts";
import { foldCase, spellingsOf, startPatternOf } from "../../model/folding.ts";

/** A message of any kind, without its reply, thread and urgency. */
export interface Outgoing {
    type: string;
    content: Content;
    file?: { name: string; blob: Blob; thumbnail: Blob | null; isOriginal?: boolean };
}

type Text = Pick<MessageInput, "text" | "mentions" | "reply" | "preview">;

/** What this user may do with a message. */
export interface MessagePermissions {
    react: boolean;
    write: boolean;
    edit: boolean;
    remove: boolean;
    pin: boolean;
}

export class Messages {
    readonly memberNames = new MemberNames();

    constructor(
        private readonly client: MatrixClient,
        private readonly outbox: SessionOutbox,
        private readonly files: MessageFiles,
        private readonly keyring: Keyring,
        private readonly histories: Histories,
        private readonly source: MessageSource,
    ) {}

    /** Sends a text that comes from no composer. */
    async sendText(roomId: string, text: Text): Promise<void> {
        for (const content of this.textContents(text)) await this.send(roomId, "m.room.message", content);
    }

    /** The messages for a text: several if it is too long for one. */
    textContents({ text, mentions, reply, preview }: Text): Content[] {
        const [first = "", ...others] = this.splitText(text, mentions);
        return [
            messageContent({ text: first, mentions, reply, preview, me: this.#me }),
            ...others.map((part) => messageContent({ text: part, mentions, me: this.#me })),
        ];
    }

    /** Stores a message of a composer in the outbox. Its file is uploaded first. */
    async post(
        { roomId, threadId }: Place,
        { type, content, file }: Outgoing,
        { reply, urgency }: Pick<Draft, "reply" | "urgency">,
        times: Pick<NewEvent, "createdAt" | "sendAt">,
    ): Promise<void> {
        const thread = threadId ? this.#threadPosition(roomId, threadId) : null;
        const attachments: AttachedFile[] = file
            ? [{ part: "file", name: file.name, blob: file.blob, isOriginal: file.isOriginal }]
            : [];
        if (file?.thumbnail) attachments.push({ part: "thumbnail", name: file.name, blob: file.thumbnail });

        const whole = inContext(content, { reply, thread, urgency, me: this.#me });
        const txnId = await this.outbox.submit(roomId, type, whole, { ...times, attachments });
        if (file) this.files.addOwn(txnId, file.blob, file.thumbnail);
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

        return this.outbox.submit(roomId, type, content, { attachments: parts });
    }

    /** The thread that contains a message, if that is loaded. */
    threadOf(roomId: string, eventId: string): string | null {
        return this.histories.of(roomId)?.held.find(eventId)?.root ?? null;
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
    ): "long" | "not-found" | Promise<string> {
        const old = this.#contentOf(roomId, item) ?? {};
        // Without its original content, a file message would become a text message.
        if (!old.msgtype && item.content.type !== "text") return "not-found";
        const answered = this.#find(roomId, item.replyTo)?.getSender();
        const reply = item.replyTo && answered ? { eventId: item.replyTo, sender: answered } : null;
        const edit = editContent(item.eventId!, { text, mentions, reply, me: this.#me }, item.mentions, old);
        if (jsonBytes(edit) > CONTENT_BYTES_MAX) return "long";
        return this.send(roomId, "m.room.message", edit);
    }

    /** Adds a reaction, or removes the user's own. */
    react(roomId: string, item: MessageItem, key: string): void {
        const mine = item.reactions.find((one) => one.key === key)?.mine ?? null;
        if (mine?.startsWith("~")) void this.#takeBackReaction(roomId, mine.slice(1)).catch(logged("messages"));
        else if (mine) void this.redact(roomId, mine);
        else if (item.eventId) void this.send(roomId, "m.reaction", reactionContent(item.eventId, key));
    }

    /** A reaction that the server has confirmed, and no sync has brought yet, can only be deleted. */
    async #takeBackReaction(roomId: string, txnId: string): Promise<void> {
        if (await this.outbox.discard(txnId)) return;

        const eventId = this.outbox.getSnapshot().find((one) => one.txnId === txnId)?.eventId;
        if (eventId) await this.redact(roomId, eventId);
    }

    /** Stores a deletion. Discarding its transaction id within `holdMs` undoes it. */
    redact(roomId: string, eventId: string, holdMs = 0): Promise<string> {
        return this.outbox.submit(roomId, DELETION, { redacts: eventId }, { holdMs });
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

    /** Undefined until the message is loaded and decrypted. */
    #contentOf(roomId: string, item: MessageItem): Content | undefined {
        const event = this.source.presentEvent(roomId, item.eventId ?? "");
        return event?.type === "m.room.message" ? event.content : undefined;
    }

    #threadPosition(roomId: string, root: string): ThreadPosition {
        return { root, last: this.histories.of(roomId)?.held.repliesTo(root).at(-1)?.id ?? root };
    }
}
