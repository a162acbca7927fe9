/** Decides between the files and the text of a clipboard that has both. */
import { parseMarkup } from "./markup.ts";

const ADDRESS = /^(https?|file|blob|data|content):\S+$/i;

/** Whether the text only names the files. Office programs do the opposite, and add a picture of the copied text. */
export function standsForFiles(html: string, plain: string, files: readonly File[]): boolean {
    if (files.length === 0) return false;

    const { body } = parseMarkup(html);
    const hasPicture = body.querySelector("img") !== null;
    const hasText = body.textContent.trim() !== "";
    if (hasPicture !== hasText) return hasPicture;

    const lines = plain.split("\n").map((line) => line.trim());
    return lines.every((line) => !line || ADDRESS.test(line) || files.some(({ name }) => line.endsWith(name)));
}
