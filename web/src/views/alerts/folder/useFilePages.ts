/** Draws the files of items, one page after the other. */
import { useEffect, useState } from "react";
import type { PublishedItem } from "../../../client/folder/folderStore.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { logged } from "../../../model/failureLog.ts";
import { pagesOf, type FilePage } from "./filePages.ts";
import { useFolder } from "./useFolder.ts";

export interface DrawnFiles {
    pages: (FilePage & { fileUrl: string; pictureUrl: string })[];
    /** By the address of the file. */
    errors: Record<string, TranslationKey>;
    isDone: boolean;
}

const NOT_DRAWN: DrawnFiles = { pages: [], errors: {}, isDone: false };

export function useFilePages(items: readonly PublishedItem[]): DrawnFiles {
    const { folder } = useFolder();
    const key = items.flatMap(({ item, file_missing }) => (item.file && !file_missing ? item.file.url : [])).join(" ");
    const [state, setState] = useState({ key, drawn: NOT_DRAWN });

    useEffect(() => {
        let isCurrent = true;
        let drawn = NOT_DRAWN;
        const change = (part: Partial<DrawnFiles>): void => {
            drawn = { ...drawn, ...part };
            if (isCurrent) setState({ key, drawn });
        };

        const drawFile = async (fileUrl: string): Promise<TranslationKey | null> => {
            const bytes = await folder.file(fileUrl).catch(logged("useFilePages", null));
            if (!bytes) return "folder.fileNotLoaded";

            for await (const page of pagesOf(bytes)) {
                if (!isCurrent) break;
                change({
                    pages: [...drawn.pages, { ...page, fileUrl, pictureUrl: URL.createObjectURL(page.picture) }],
                });
            }
            return null;
        };

        const drawAll = async (): Promise<void> => {
            for (const fileUrl of key.split(" ").filter(Boolean)) {
                if (!isCurrent) return;
                const error = await drawFile(fileUrl).catch(logged("useFilePages", "folder.fileNotShown" as const));
                if (error) change({ errors: { ...drawn.errors, [fileUrl]: error } });
            }
            change({ isDone: true });
        };

        void drawAll();
        return () => {
            isCurrent = false;
            for (const { pictureUrl } of drawn.pages) URL.revokeObjectURL(pictureUrl);
        };
    }, [folder, key]);

    return state.key === key ? state.drawn : NOT_DRAWN;
}
