/** A small window that stays above other programs (Document Picture-in-Picture). */
import { WritableStore } from "../../model/store.ts";
import { minimised } from "./callView.ts";

const { documentPictureInPicture } = globalThis as {
    documentPictureInPicture?: { requestWindow(size: { width: number; height: number }): Promise<Window> };
};

export const canFloat = documentPictureInPicture !== undefined;
export const floatingWindow = new WritableStore<Window | null>(null);

export async function openFloatingWindow(): Promise<void> {
    const opened = await documentPictureInPicture?.requestWindow({ width: 320, height: 260 });
    if (!opened) return;
    for (const { href } of document.querySelectorAll<HTMLLinkElement>('link[rel="stylesheet"]')) {
        opened.document.head.append(Object.assign(document.createElement("link"), { rel: "stylesheet", href }));
    }
    opened.document.documentElement.lang = document.documentElement.lang;
    opened.document.body.className = "call-floating";
    opened.addEventListener("pagehide", () => floatingWindow.set(null));
    floatingWindow.set(opened);
    minimised.set(true);
}
