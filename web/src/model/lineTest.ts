/** What the results of a line test mean for calls. */

/** From best to worst. */
const PROTOCOLS = ["UDP", "TCP", "TLS"] as const;
/** Above these values, people interrupt each other or miss words. */
const DELAY_MAX_MS = 400;
const LOSS_MAX_PERCENT = 5;

export interface LineQuality {
    /** To the server and back. */
    delayMs: number;
    lossPercent: number;
}

export interface LineResult {
    url: string;
    /** Null if nothing arrived. */
    quality: LineQuality | null;
}

/** "restricted": calls work, but without UDP. "unavailable": the server offers no calls. */
export type LineVerdict = "good" | "restricted" | "weak" | "blocked" | "unavailable";

function protocolOf(url: string): (typeof PROTOCOLS)[number] {
    if (url.startsWith("turns:")) return "TLS";
    return url.endsWith("=tcp") ? "TCP" : "UDP";
}

/** Returns for example `UDP 203.0.113.7:3478`. */
export const describeTurnUrl = (url: string): string => `${protocolOf(url)} ${url.replace(/^turns?:|\?.*$/g, "")}`;

/** Judges the best protocol that works, because browsers choose that one. */
export function lineVerdict(results: readonly LineResult[]): LineVerdict {
    for (const protocol of PROTOCOLS) {
        const working = results.flatMap(({ url, quality }) =>
            quality && protocolOf(url) === protocol ? [quality] : [],
        );
        if (working.length === 0) continue;
        if (working.every((one) => one.delayMs > DELAY_MAX_MS || one.lossPercent > LOSS_MAX_PERCENT)) return "weak";
        return protocol === "UDP" ? "good" : "restricted";
    }
    return results.length === 0 ? "unavailable" : "blocked";
}
