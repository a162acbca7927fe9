/** Finds the encoding of a text file, which spreadsheet programs and PowerShell rarely declare. */

/** The letters of code page 850 from 0x80 on. Excel uses it for "CSV (MS-DOS)", and browsers do not know it. */
const DOS_LETTERS = "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑ";

/** What texts in Western Europe usually contain besides ASCII. */
const USUAL = /[äöüéèêëàâçîïôòùßñáíóúšž’–“”]|(?<!\p{L})[ÄÖÜÉÈÀÇŠŽ]|(?<=\p{Lu})[ÄÖÜÉÈ]/gu;

export function decode(bytes: Uint8Array): string {
    const wide = utf16Of(bytes);
    if (wide) return new TextDecoder(wide).decode(bytes);
    const utf8 = new TextDecoder().decode(bytes);
    // UTF-8 can contain a few lines in another encoding. They are refused one by one later.
    const count = (form: RegExp): number => utf8.length - utf8.replace(form, "").length;
    if (count(/\ufffd/g) <= count(/[\u00a0-\ufffc]/g)) return utf8;
    const windows = new TextDecoder("windows-1252");
    const sample = bytes.subarray(0, 1 << 20);
    const score = (read: (bytes: Uint8Array) => string): number => read(sample).match(USUAL)?.length ?? 0;
    const readers = [
        (part: Uint8Array) => windows.decode(part, { stream: true }),
        (part: Uint8Array) => new TextDecoder("macintosh").decode(part),
        decodeDos,
    ];
    return readers.reduce((best, one) => (score(one) > score(best) ? one : best))(bytes);
}

function utf16Of(bytes: Uint8Array): string | null {
    const [first, second, third, fourth] = bytes;
    if ((first === 0xff && second === 0xfe) || (first && second === 0 && third && fourth === 0)) return "utf-16le";
    if ((first === 0xfe && second === 0xff) || (first === 0 && second && third === 0 && fourth)) return "utf-16be";
    return null;
}

function decodeDos(bytes: Uint8Array): string {
    // In this encoding, each byte is one character.
    const text = new TextDecoder("macintosh").decode(bytes);
    return text.replace(/\P{ASCII}/gu, (_, at: number) =>
        bytes[at] === 0xe1 ? "ß" : (DOS_LETTERS[bytes[at]! - 0x80] ?? "\ufffd"),
    );
}
