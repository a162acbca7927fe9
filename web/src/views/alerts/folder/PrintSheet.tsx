/** What the printer gets instead of the page. */
import { useEffect, useRef } from "react";
import { createPortal } from "react-dom";
import type { PublishedItem } from "../../../client/folder/folderStore.ts";
import { Name } from "../../../design/Name.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { AsOf } from "../offline/AsOf.tsx";
import { EmergencyCall } from "../offline/EmergencyCall.tsx";
import { ItemFacts, ItemPages, ItemText } from "./ItemContent.tsx";
import type { DrawnFiles } from "./useFilePages.ts";

interface Props {
    items: readonly PublishedItem[];
    drawn: DrawnFiles;
    receivedAt: number;
    /** Counts the requests to print. Each waits for the last page. */
    requests: number;
}

const loaded = (image: HTMLImageElement): Promise<unknown> =>
    new Promise((resolve) => {
        if (image.complete) resolve(null);
        image.addEventListener("load", resolve);
        image.addEventListener("error", resolve);
    });

export function PrintSheet({ items, drawn, receivedAt, requests }: Props) {
    const t = useTranslation();
    const sheet = useRef<HTMLDivElement>(null);
    const handled = useRef(requests);

    useEffect(() => {
        if (!drawn.isDone || handled.current === requests) return;
        handled.current = requests;

        const images = [...(sheet.current?.querySelectorAll("img") ?? [])];
        void Promise.all(images.map(loaded)).then(() => print());
    }, [drawn.isDone, requests]);

    return createPortal(
        <div ref={sheet} className="folder-sheet">
            <h1>{t("link.folder")}</h1>
            <p>
                <AsOf time={receivedAt} withAge={false} />
            </p>
            <EmergencyCall />
            {items.map((one) => (
                <section key={one.id}>
                    <h2>
                        <Name of={one.item.title} />
                    </h2>
                    <ItemFacts {...one} />
                    <ItemText {...one.item} />
                    {one.item.file && <Name of={one.item.file.name} />}
                    {one.item.file && <ItemPages file={one.item.file} drawn={drawn} />}
                </section>
            ))}
        </div>,
        document.body,
    );
}
