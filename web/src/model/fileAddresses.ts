/** Finds the addresses of a message's file and thumbnail, whether they are encrypted or not. Pure. */
import type { Content } from "./compose.ts";

/** An address, and the field that has it. */
export interface FileAddress {
    holder: Content;
    field: string;
    url: string;
}

export function fileAddresses(content: Content): FileAddress[] {
    const info = content.info as Content | undefined;
    const places: [unknown, string][] = [
        [content, "url"],
        [content.file, "url"],
        [info, "thumbnail_url"],
        [info?.thumbnail_file, "url"],
    ];

    return places.flatMap(([holder, field]) => {
        const url = (holder as Content | undefined)?.[field];
        return typeof url === "string" && url.startsWith("mxc://") ? [{ holder: holder as Content, field, url }] : [];
    });
}
