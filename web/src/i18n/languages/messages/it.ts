/** Texts of attachments, pasting, forwarding and threads. */
export const words = import.meta.glob<Record<string, unknown>>("../../messages.it.json", {
    eager: true,
    import: "default",
});
