/** Collects the texts of what is about to be sent. */
import { FILE_BYTES_MAX, type Part, partOf, textOfFile, textsOf } from "../../model/contentRules.ts";
import type { Outgoing } from "./outgoing.ts";

const partsByFile = new WeakMap<File, Part[]>();

async function partsOfFile(file: File): Promise<Part[]> {
    let parts = partsByFile.get(file);
    if (!parts) {
        const text = textOfFile(new Uint8Array(await file.slice(0, FILE_BYTES_MAX).arrayBuffer()));
        parts = [partOf(file.name, file.name), partOf(text ?? "", file.name)];
        partsByFile.set(file, parts);
    }
    return parts;
}

/** Throws if a file cannot be read. */
export async function partsOf({ texts, files = [], forwarded }: Outgoing): Promise<Part[]> {
    const parts = [...texts, ...(forwarded?.contents ?? []).flatMap((content) => textsOf(content))].map((text) =>
        partOf(text),
    );
    for (const { file } of files) parts.push(...(await partsOfFile(file)));
    for (const download of forwarded?.downloads ?? []) parts.push(...(await partsOfFile(await download())));
    return parts;
}
