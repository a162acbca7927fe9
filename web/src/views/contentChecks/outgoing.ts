/** What is about to leave this device. */
export interface Outgoing {
    /** Room ids. */
    to: readonly string[];
    texts: readonly string[];
    files?: readonly { file: File }[];
    /** Another system receives it, which counts as an outsider. */
    isExternal?: boolean;
    /** The user no longer wants to send it, so nothing is asked or recorded. */
    isCancelled?: () => boolean;
    /** For forwarded messages: their room, their contents, and how to download their files. */
    forwarded?: { from: string; contents: unknown[]; downloads?: (() => Promise<File>)[] };
}
