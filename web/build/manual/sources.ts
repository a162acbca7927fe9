/** The files of the checkout that make up the manual. `build.sh` hashes the same files. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";

/** The content of each file, by its path in the checkout. */
export type Sources = ReadonlyMap<string, Buffer>;

/** Where the server delivers pictures and API documents. */
export const ATTACHMENTS = "/assets/manual/";

const FOLDERS = ["docs", "bench/results"];
const FOR_CONTRIBUTORS = /^docs\/(decisions|contributors)\//;
const DELIVERED = /\.(md|json|webp|png|svg|pdf)$/;
const HASH_LENGTH = 8;

export function readSources(): Sources {
    const root = fileURLToPath(new URL("../../../", import.meta.url));
    const filesBelow = (folder: string): string[] =>
        readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((name) => `${folder}/${name}`);

    const paths = [...FOLDERS.flatMap(filesBelow), "CHANGELOG.md"]
        .filter((path) => DELIVERED.test(path) && !FOR_CONTRIBUTORS.test(path))
        .sort();
    return new Map(paths.map((path) => [path, readFileSync(join(root, path))]));
}

/** `docs/operate/restore.md` is the page `operate/restore`. */
export function pageName(path: string): string {
    if (path === "CHANGELOG.md") return "reference/changelog";
    return path.replace(/^bench\/results\//, "measurements/").replace(/^docs\/|\.md$/g, "");
}

/** The name contains a hash of the content, because browsers cache these files permanently. */
export function attachmentUrl(path: string, content: Buffer): string {
    const { name, ext } = posix.parse(path);
    const hash = createHash("sha256").update(content).digest("hex").slice(0, HASH_LENGTH);
    return `${ATTACHMENTS}${name}-${hash}${ext}`;
}

/** Returns the file and the anchor to which a link in the file `from` leads. */
export function linkTarget(from: string, href: string): { path: string; anchor: string } {
    const [file, anchor = ""] = href.split("#");
    return { path: file ? posix.join(from, "..", file) : from, anchor };
}
