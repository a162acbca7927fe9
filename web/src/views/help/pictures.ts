/** The screenshots of the help: `pictures/<name>.<language>.webp`. */
import type { Language } from "../../i18n/i18n.ts";
import type { TopicId } from "./topic.ts";

interface Size {
    width: number;
    height: number;
}

const COMPUTER: Size = { width: 900, height: 560 };
/** Taken at 390 × 640 and shown smaller, so that nobody mistakes the picture of an alert for a real one. */
const PHONE: Size = { width: 234, height: 384 };

export const PICTURES: Partial<Record<TopicId, { name: string; size: Size }>> = {
    alerts: { name: "alert", size: PHONE },
    folder: { name: "folder", size: PHONE },
    nodes: { name: "waiting", size: COMPUTER },
    "add-phone": { name: "add-phone", size: COMPUTER },
    "lost-device": { name: "devices", size: COMPUTER },
    talking: { name: "room", size: COMPUTER },
    finding: { name: "search", size: COMPUTER },
    quiet: { name: "list", size: COMPUTER },
    "send-alert": { name: "new-alert", size: COMPUTER },
    board: { name: "board", size: COMPUTER },
};

const FILES = import.meta.glob<string>("./pictures/*.webp", { eager: true, query: "?url", import: "default" });

/** Null for a topic without a picture. */
export function pictureOf(topic: TopicId, language: Language): (Size & { src: string }) | null {
    const picture = PICTURES[topic];
    if (!picture) return null;

    const src = FILES[`./pictures/${picture.name}.${language}.webp`];
    return src ? { src, ...picture.size } : null;
}
