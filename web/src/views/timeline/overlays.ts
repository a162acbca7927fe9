/** The menu or dialog above a timeline. Only one is open at a time. */
import type { ReactNode } from "react";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { WritableStore } from "../../model/store.ts";
import type { FileInfo, MessageItem } from "../../model/timeline.ts";

/** A position on the screen. Elements have this interface while they are in the page. */
export interface Anchor {
    getBoundingClientRect(): DOMRect;
}

export interface Action {
    /** Unique in its menu. */
    id: string;
    label: TranslationKey;
    icon: ReactNode;
    /** A shortcut that works while the message has the focus. */
    key?: string;
    danger?: boolean;
    run: (anchor: Anchor) => void;
}

/** The current position of an element that may disappear when something opens. */
export function anchorAt(element: Element): Anchor {
    const rect = element.getBoundingClientRect();
    return { getBoundingClientRect: () => rect };
}

export type Overlay =
    | { kind: "menu"; anchor: Anchor; align?: "start" | "end"; actions: readonly Action[] }
    | { kind: "sheet"; actions: readonly Action[]; react: ((key: string) => void) | null }
    | {
          kind: "emoji";
          anchor: Anchor;
          align?: "start" | "end";
          pick: (emoji: string) => void;
          /** Stickers can be sent here as well. */
          stickers?: { roomId: string; threadId: string | null };
      }
    | { kind: "pdf"; roomId: string; eventId: string | null; file: FileInfo; txnId: string | null }
    | { kind: "read" | "versions"; roomId: string; eventId: string }
    | { kind: "forward"; roomId: string; threadId: string | null; item: Pick<MessageItem, "key"> }
    | { kind: "incident"; roomId: string; incident: string; eventId: string; text: string }
    | { kind: "viewer"; roomId: string; threadId: string | null; eventId: string; file: FileInfo }
    | { kind: "location"; roomId: string; threadId: string | null }
    | { kind: "poll"; roomId: string; threadId: string | null }
    | { kind: "schedule"; schedule: (at: number) => Promise<void> };

export const overlay = new WritableStore<Overlay | null>(null);
