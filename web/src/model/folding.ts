/** Ignores case and accents: "zurich" finds "Zürich". */
export function foldCase(text: string): string {
    return text.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();
}
