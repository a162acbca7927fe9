/** Texts of attachments, pasting, forwarding and threads. */
export const words = import.meta.glob<Record<string, unknown>>("../../messages.fr.json", {
    eager: true,
    import: "default",
});
