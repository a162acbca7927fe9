/** Menus, sheets and dialogs of the timeline. */
import { Menu } from "@base-ui/react/menu";
import { Popover } from "@base-ui/react/popover";
import { Dialog as Base } from "@base-ui/react/dialog";
import { Suspense, useEffect, type ReactNode } from "react";
import { useCloseOnBack } from "../../design/closeOnBack.ts";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { recentEmoji, recordEmoji } from "../data/emoji.ts";
import { overlay, anchorAt, type Action, type Anchor, type Overlay } from "./overlays.ts";
import { language } from "../../i18n/i18n.ts";
import { lazy } from "../lazy.tsx";
import "./overlays.css";

const EmojiPicker = lazy(() => import("../emoji/EmojiPicker.tsx"));
const PickerTabs = lazy(() => import("../emoji/PickerTabs.tsx"));
const ReadBy = lazy(() => language.loadNamespace("messages").then(() => import("./ReadBy.tsx")));
const Viewer = lazy(() => import("./Viewer.tsx"));
const PollDialog = lazy(() => language.loadNamespace("messages").then(() => import("../composer/PollDialog.tsx")));
const LocationDialog = lazy(() =>
    language.loadNamespace("messages").then(() => import("../composer/LocationDialog.tsx")),
);
const ScheduleDialog = lazy(() =>
    language.loadNamespace("messages").then(() => import("../composer/ScheduleDialog.tsx")),
);
const ForwardDialog = lazy(() => language.loadNamespace("messages").then(() => import("./ForwardDialog.tsx")));
const VersionsDialog = lazy(() => language.loadNamespace("messages").then(() => import("./VersionsDialog.tsx")));
const PdfViewer = lazy(() => language.loadNamespace("messages").then(() => import("./PdfViewer.tsx")));
const CopyDialog = lazy(() =>
    Promise.all([language.loadNamespace("alerts"), language.loadNamespace("incidents")]).then(
        () => import("../alerts/incidents/CopyDialog.tsx"),
    ),
);

const close = (): void => overlay.set(null);

export default function Overlays() {
    const now = useStore(overlay);
    // Dialogs do this themselves.
    useCloseOnBack(now !== null && ["menu", "sheet", "emoji", "viewer"].includes(now.kind), close);
    useCloseOnChange(now);
    return <Suspense fallback={null}>{now && overlayView(now)}</Suspense>;
}

/** These overlays were opened with what a message said, and must not go on showing it. A caption does not change a file. */
function useCloseOnChange(now: Overlay | null): void {
    const t = useTranslation();
    const { messageSource } = useClient();

    useEffect(() => {
        if (!now || !("eventId" in now) || !now.eventId || now.kind === "read") return;

        const message = messageSource.watch(now.roomId, now.eventId);
        const shown = (): string => {
            const content = message.getSnapshot()?.content;
            return JSON.stringify(content && "file" in content && "file" in now ? content.file.url : content);
        };
        const opened = shown();

        return message.subscribe(() => {
            if (shown() === opened) return;
            close();
            toasts.show({ title: t("timeline.changedMeanwhile") });
        });
    }, [messageSource, now, t]);
}

function overlayView(now: Overlay): ReactNode {
    switch (now.kind) {
        case "menu":
            return <ActionMenu anchor={now.anchor} align={now.align ?? "end"} actions={now.actions} />;
        case "sheet":
            return <Sheet actions={now.actions} react={now.react} />;
        case "emoji": {
            const pick = (emoji: string): void => {
                close();
                now.pick(emoji);
            };
            return (
                <Popover.Root open onOpenChange={(open) => !open && close()}>
                    <Popover.Portal>
                        <Popover.Positioner
                            anchor={now.anchor}
                            sideOffset={6}
                            align={now.align ?? "end"}
                            className="menu-place"
                        >
                            <Popover.Popup className="pop" initialFocus={false}>
                                {now.stickers ? (
                                    <PickerTabs place={now.stickers} onPick={pick} onClose={close} />
                                ) : (
                                    <EmojiPicker onPick={pick} />
                                )}
                            </Popover.Popup>
                        </Popover.Positioner>
                    </Popover.Portal>
                </Popover.Root>
            );
        }
        case "read":
            return <ReadBy roomId={now.roomId} eventId={now.eventId} onClose={close} />;
        case "forward":
            return <ForwardDialog {...now} onClose={close} />;
        case "versions":
            return <VersionsDialog {...now} onClose={close} />;
        case "pdf":
            return <PdfViewer {...now} onClose={close} />;
        case "incident":
            return <CopyDialog {...now} onClose={close} />;
        case "viewer":
            return (
                <Viewer
                    roomId={now.roomId}
                    threadId={now.threadId}
                    eventId={now.eventId}
                    file={now.file}
                    onClose={close}
                />
            );
        case "poll":
            return <PollDialog roomId={now.roomId} threadId={now.threadId} onClose={close} />;
        case "location":
            return <LocationDialog roomId={now.roomId} threadId={now.threadId} onClose={close} />;
        case "schedule":
            return <ScheduleDialog schedule={now.schedule} onClose={close} />;
    }
}

/** Runs after the menu has closed, so that the next dialog keeps the focus. */
function afterClose(work: () => void): void {
    close();
    setTimeout(work, 0);
}

function ActionMenu({
    anchor,
    align,
    actions,
}: {
    anchor: Anchor;
    align: "start" | "end";
    actions: readonly Action[];
}) {
    const t = useTranslation();
    return (
        <Menu.Root open onOpenChange={(open) => !open && close()}>
            <Menu.Portal>
                <Menu.Positioner anchor={anchor} sideOffset={6} align={align} className="menu-place">
                    <Menu.Popup className="menu">
                        {actions.map((one) => (
                            <Menu.Item
                                key={one.id}
                                className={one.danger ? "menu-item critical ct" : "menu-item"}
                                onClick={() => afterClose(() => one.run(anchor))}
                            >
                                {one.icon}
                                {t(one.label)}
                            </Menu.Item>
                        ))}
                    </Menu.Popup>
                </Menu.Positioner>
            </Menu.Portal>
        </Menu.Root>
    );
}

/** The menu on touch screens, at the bottom of the screen. */
function Sheet({ actions, react }: { actions: readonly Action[]; react: ((key: string) => void) | null }) {
    const t = useTranslation();
    const quick = recentEmoji().slice(0, 6);
    return (
        <Base.Root open onOpenChange={(open) => !open && close()}>
            <Base.Portal>
                <Base.Backdrop className="dlg-back" />
                <Base.Popup className="sheet" aria-label={t("timeline.actions")}>
                    {react && (
                        <div className="quick">
                            {quick.map((emoji) => (
                                <button
                                    key={emoji}
                                    type="button"
                                    onClick={() =>
                                        afterClose(() => {
                                            recordEmoji(emoji);
                                            react(emoji);
                                        })
                                    }
                                >
                                    {emoji}
                                </button>
                            ))}
                        </div>
                    )}
                    {actions.map((one) => (
                        <button
                            key={one.id}
                            type="button"
                            className={one.danger ? "menu-item critical ct" : "menu-item"}
                            onClick={() =>
                                afterClose(() => one.run(anchorAt(document.querySelector(".cmp") ?? document.body)))
                            }
                        >
                            {one.icon}
                            {t(one.label)}
                        </button>
                    ))}
                </Base.Popup>
            </Base.Portal>
        </Base.Root>
    );
}
