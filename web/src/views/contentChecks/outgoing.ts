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
    /** For a forwarded message: its room, its content, and how to download its file. */
    forwarded?: { from: string; content: unknown; download?: () => Promise<File> };
}
