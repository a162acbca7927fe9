/** Texts of incidents and official warnings. */
export const words = import.meta.glob<Record<string, unknown>>("../../{deadlines,incidents}.de.json", {
    eager: true,
    import: "default",
});
