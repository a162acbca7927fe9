/** The message field. Enter sends, except on a touch keyboard. Drafts are stored on the device. */
import { ArrowUp, Check, Clock, Mic, Plus } from "lucide-react";
import { Suspense, useEffect, useId, useLayoutEffect, useRef, useState, type KeyboardEvent } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { logged } from "../../model/failureLog.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { mentionText, type Mention } from "../../model/mentions.ts";
import type { UnclearMention } from "../../model/typedMentions.ts";
import { IconButton } from "../../design/Button.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { PHONE, TOUCH, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { language } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { checker } from "../contentChecks/gate.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { preferences, sendsWithEnter } from "../preferences.ts";
import { useConnectionStatus } from "../state/connection.ts";
import { overlay } from "../timeline/overlays.ts";
import { useTranslation } from "../useTranslation.ts";
import { addAttachments } from "./attachments.ts";
import { MentionHint } from "./MentionHint.tsx";
import { useSelection } from "./useSelection.ts";
import { ReplyPreview, LongTextHint, UrgencyBanner } from "./ReplyPreview.tsx";
import { useSuggestions, type Suggestion } from "./useSuggestions.ts";
import { applyStyle, ComposerTools } from "./ComposerTools.tsx";
import { PhoneTools } from "./PhoneTools.tsx";
import { useCommands } from "./useCommands.ts";
import { useComposer } from "./useComposer.ts";
import { replaceRange } from "./textEditing.ts";
import { lazy } from "../lazy.tsx";
import { usePaste } from "./usePaste.ts";
import { TABLE_RULE } from "../../model/markdown.ts";
import { isForAnnouncements } from "../../client/messages/sendRights.ts";
import "./composer.css";

const Suggestions = lazy(() => import("./Suggestions.tsx"));
const VoiceRecorder = lazy(() => import("./VoiceRecorder.tsx"));
const ScheduledList = lazy(() => import("./ScheduledList.tsx"));
const AttachmentTiles = lazy(() => language.loadNamespace("messages").then(() => import("./AttachmentTiles.tsx")));
const TextPreview = lazy(() => language.loadNamespace("messages").then(() => import("./TextPreview.tsx")));
const LinkPreviewDraft = lazy(() => import("./LinkPreviewDraft.tsx"));
const CommandPanel = lazy(() => language.loadNamespace("hooks").then(() => import("./CommandPanel.tsx")));
const MissingDevicesHint = lazy(() => import("./MissingDevicesHint.tsx"));

const LINES_PX_MAX = 260;
/**
 * Safari reports this key code for the Enter key that ends the input of a character, although the input has ended
 * already.
 */
const IME_KEY_CODE = 229;

export function Composer({ room, timeline }: { room: RoomSummary; timeline: Timeline }) {
    const t = useTranslation();
    const phone = useMedia(PHONE);
    const touch = useMedia(TOUCH);
    const client = useClient();
    const { maySend } = useStore(timeline);
    const { state } = useConnectionStatus();
    const { encryptedPreviews, sendKey } = useStore(preferences);
    const field = useRef<HTMLTextAreaElement>(null);
    const writing = useComposer(timeline, field);
    const { text, related } = writing;
    const picker = useRef<HTMLInputElement>(null);
    const tiles = client.drafts.of(room.id, timeline.threadId).files;
    const attached = useStore(tiles);
    const checks = useStore(checker);
    const [recording, setRecording] = useState(false);
    // Captions, replies, edits and messages in threads are never commands.
    const typed = useCommands(room.id, related || attached.length > 0 || timeline.threadId ? "" : text);
    const suggestions = useSuggestions(room.id, text, writing.caret, typed.suggested);
    const goTo = useRef<number | null>(null);
    const id = useId();

    useEffect(() => void client.media.fetchUploadLimit(), [client]);
    useEffect(() => {
        if (!matchMedia("(pointer: fine)").matches) return;
        const focus = (): void => field.current?.focus({ preventScroll: true });

        // A dialog that closes later leaves the cursor here. One that has just closed returns it to its button, in a microtask.
        focus();
        queueMicrotask(focus);
    }, []);
    useLayoutEffect(() => {
        const area = field.current;
        if (!area) return;
        area.style.height = "auto";
        // A long placeholder must not increase the height of an empty field.
        if (text === "") return;
        area.style.height = `${Math.min(area.scrollHeight, LINES_PX_MAX)}px`;
    }, [text]);

    // Synchronously with the text, because later the caret would jump while the user is typing.
    useLayoutEffect(() => {
        if (goTo.current === null) return;
        field.current?.setSelectionRange(goTo.current, goTo.current);
        goTo.current = null;
    });

    const replace = (from: number, to: number, insert: string): void => {
        const done = replaceRange(text, from, to, insert);
        writing.change(done.text, done.caret);
        goTo.current = done.caret;
    };
    const take = (one: Suggestion): void => {
        const insert =
            one.kind === "emoji"
                ? one.emoji.text
                : one.kind === "command"
                  ? `/${one.command.name} `
                  : `${mentionText(one.mention)} `;
        if (one.kind === "person") writing.mention(one.mention);
        replace(suggestions.from, writing.caret, insert);
    };
    const clarify = (mention: Mention, { from, to }: UnclearMention): void => {
        const insert = mentionText(mention);
        writing.mention(mention);
        // The author goes on writing at the end.
        replace(from, text.length, insert + text.slice(to));
        field.current?.focus();
    };
    const selection = useSelection(suggestions, text, writing.caret, take);
    const { offered, selected } = selection;

    const send = (): void => {
        const { command } = typed;
        writing.send(command && (() => typed.call(command)));
    };
    const sendLater = (): void => {
        if (attached.length > 0) toasts.show({ title: t("composer.laterFiles") });
        else if (text.trim() === "") toasts.show({ title: t("composer.laterEmpty") });
        else overlay.set({ kind: "schedule", schedule: writing.schedule });
    };
    const add = (files: Iterable<File>): void => addAttachments(tiles, files, client.media.uploadBytesMax);
    useEffect(() => void Suggestions.preload().catch(logged("Composer")), []);
    const paste = usePaste(text === "", add);
    const hasTable = TABLE_RULE.test(text);
    const attach = (anchor: Element): void =>
        void loadWithRetry(() => import("./attachMenu.tsx")).then(({ openAttachMenu }) =>
            openAttachMenu(anchor, client, timeline, () => picker.current?.click(), sendLater),
        );
    const press = (event: KeyboardEvent<HTMLTextAreaElement>): void => {
        // In many languages, Enter also ends the input of a character.
        if (event.nativeEvent.isComposing || event.keyCode === IME_KEY_CODE) return;
        const ctrl = event.ctrlKey || event.metaKey;
        const style = ctrl ? ({ b: "bold", i: "italic", e: "code" } as const)[event.key.toLowerCase()] : undefined;
        // The touch keyboard of a laptop has no physical keys, and so no codes.
        const isTouchKeyboard = touch || event.code === "";
        if (selection.press(event, isTouchKeyboard)) event.preventDefault();
        else if (event.key === "Enter" && !event.shiftKey && (ctrl || sendsWithEnter({ sendKey }, isTouchKeyboard))) {
            event.preventDefault();
            send();
        } else if (event.key === "Escape" && related) {
            event.preventDefault();
            writing.cancel();
        } else if (event.key === "ArrowUp" && text === "" && !event.altKey && writing.editLast())
            event.preventDefault();
        else if (style) {
            event.preventDefault();
            applyStyle(event.currentTarget, writing, style);
        }
    };
    if (!maySend) return <ClosedComposer roomId={room.id} />;
    if (recording) {
        return (
            <div className="cmp" data-region="composer">
                {related && <ReplyPreview about={related} onCancel={writing.cancel} />}
                {writing.urgency && <UrgencyBanner urgency={writing.urgency} onDrop={() => writing.setUrgency(null)} />}
                <Suspense fallback={<div className="recording" />}>
                    <VoiceRecorder timeline={timeline} onDone={() => setRecording(false)} />
                </Suspense>
            </div>
        );
    }
    /** The button that was pressed disappears: the cursor returns to the text. */
    const thenWrite = (act: () => void) => (): void => {
        act();
        field.current?.focus();
    };
    const label = timeline.threadId ? t("composer.inThread") : t("composer.to", { name: room.name });
    const editing = related?.mode === "edit";
    const hasFile = editing ? writing.edited && "file" in writing.edited.content : attached.length > 0;
    // A narrow field has no room for a longer text. The banner says that messages wait.
    const waiting = state === "offline" ? t("composer.offline") : state === "site" ? t("composer.site") : null;
    const placeholder = timeline.threadId ? label : phone ? t("composer.short") : (waiting ?? label);
    return (
        <form
            className={editing ? "cmp editing" : "cmp"}
            data-region="composer"
            aria-label={t("composer.send")}
            onSubmit={(event) => {
                event.preventDefault();
                send();
            }}
        >
            <ErrorBoundary of="layer">
                <Suspense fallback={null}>
                    <ScheduledList roomId={room.id} threadId={timeline.threadId} />
                </Suspense>
            </ErrorBoundary>
            {(typed.command || (typed.hasResponses && !timeline.threadId)) && (
                <ErrorBoundary of="layer">
                    <Suspense fallback={null}>
                        <CommandPanel room={room} command={typed.command} />
                    </Suspense>
                </ErrorBoundary>
            )}
            {offered.length > 0 && (
                <ErrorBoundary of="layer">
                    <Suspense fallback={null}>
                        <Suggestions id={id} all={offered} at={selected} onSelect={take} />
                    </Suspense>
                </ErrorBoundary>
            )}
            {attached.length > 0 && (
                <Suspense fallback={null}>
                    <AttachmentTiles tiles={tiles} />
                </Suspense>
            )}
            {room.encrypted && (text !== "" || attached.length > 0 || room.preview?.own) && (
                <ErrorBoundary of="layer">
                    <Suspense fallback={null}>
                        <MissingDevicesHint key={room.id} roomId={room.id} />
                    </Suspense>
                </ErrorBoundary>
            )}
            {(hasTable || paste.pasted) && (
                <ErrorBoundary of="layer">
                    <Suspense fallback={null}>
                        <TextPreview
                            text={text}
                            pasted={paste.pasted}
                            onText={(plain) => thenWrite(() => writing.change(plain, plain.length))()}
                        />
                    </Suspense>
                </ErrorBoundary>
            )}
            {checks && <checks.CheckHint to={[room.id]} texts={[text]} files={attached} />}
            {writing.mentions.unclear.length > 0 && !typed.command && (
                <MentionHint
                    roomId={room.id}
                    mentions={writing.mentions}
                    suggestedAt={offered.length > 0 ? suggestions.from : null}
                    onChoose={clarify}
                />
            )}
            {related && <ReplyPreview about={related} onCancel={thenWrite(writing.cancel)} />}
            {!editing && <LongTextHint text={text} />}
            {!editing &&
                attached.length === 0 &&
                /https?:\/\/\S/i.test(text) &&
                (!room.encrypted || encryptedPreviews) && (
                    <ErrorBoundary of="layer">
                        <Suspense fallback={null}>
                            <LinkPreviewDraft text={text} timeline={timeline} encrypted={room.encrypted} />
                        </Suspense>
                    </ErrorBoundary>
                )}
            {writing.urgency && !editing && (
                <UrgencyBanner urgency={writing.urgency} onDrop={thenWrite(() => writing.setUrgency(null))} />
            )}
            <div className="entry">
                <textarea
                    ref={field}
                    className={hasTable ? "tx with-table" : "tx"}
                    rows={1}
                    data-first
                    dir="auto"
                    enterKeyHint={sendKey === "any-enter" ? "send" : "enter"}
                    value={text}
                    aria-label={editing ? t("composer.editing") : label}
                    aria-autocomplete="list"
                    aria-controls={offered.length > 0 ? id : undefined}
                    aria-activedescendant={selected >= 0 ? `${id}-${selected}` : undefined}
                    placeholder={placeholder}
                    onChange={(event) => writing.change(event.target.value, event.target.selectionStart)}
                    onSelect={(event) => writing.move(event.currentTarget.selectionStart)}
                    onKeyDown={press}
                    onKeyDownCapture={paste.onKey}
                    onPaste={paste.onPaste}
                />
                {phone && (
                    <PhoneTools
                        writing={writing}
                        field={field}
                        timeline={timeline}
                        disabled={editing}
                        onAttach={attach}
                        onPhotos={add}
                        onLater={sendLater}
                    />
                )}
            </div>
            <div className="tools">
                {!phone && (
                    <ComposerTools writing={writing} field={field} timeline={timeline}>
                        <IconButton
                            label={t("composer.attach")}
                            aria-haspopup="menu"
                            disabled={editing}
                            onClick={(event) => attach(event.currentTarget)}
                        >
                            <Plus className="i" aria-hidden="true" />
                        </IconButton>
                    </ComposerTools>
                )}
                <input
                    ref={picker}
                    type="file"
                    multiple
                    hidden
                    aria-label={t("composer.attachFile")}
                    onChange={(event) => {
                        add(event.target.files ?? []);
                        event.target.value = "";
                        field.current?.focus();
                    }}
                />
                <span className="end row">
                    {text.trim() === "" && attached.length === 0 && !editing && (
                        <IconButton label={t("composer.voice")} onClick={() => setRecording(true)}>
                            <Mic className="i" aria-hidden="true" />
                        </IconButton>
                    )}
                    {!phone && !editing && (
                        <IconButton label={t("composer.later")} onClick={sendLater}>
                            <Clock className="i" aria-hidden="true" />
                        </IconButton>
                    )}
                    <IconButton
                        label={editing ? t("composer.save") : t("composer.send")}
                        className="send"
                        type="submit"
                        // The text field keeps the focus, and on phones the on-screen keyboard stays open.
                        onMouseDown={(event) => event.preventDefault()}
                        disabled={text.trim() === "" && !hasFile}
                    >
                        {editing ? (
                            <Check className="i" aria-hidden="true" />
                        ) : (
                            <ArrowUp className="i" aria-hidden="true" />
                        )}
                    </IconButton>
                </span>
            </div>
        </form>
    );
}

function ClosedComposer({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const room = useClient().sdk.getRoom(roomId);

    return (
        <p className="cmp closed">{t(isForAnnouncements(room) ? "composer.announcements" : "composer.notAllowed")}</p>
    );
}
