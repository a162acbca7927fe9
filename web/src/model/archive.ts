/** Figures of the sealed archive. */

/** The share of messages that could be opened. It is rounded down, so that only a complete archive shows 100%. */
export function completeness(messages: number, missing: number, language: string): string {
    const share = Math.floor(((messages - missing) * 100_000) / messages) / 100_000;
    return new Intl.NumberFormat(language, { style: "percent", maximumFractionDigits: 3 }).format(share);
}
