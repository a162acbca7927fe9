/** Texts of records. */
export const words = import.meta.glob<Record<string, unknown>>("../../records.de.json", {
    eager: true,
    import: "default",
});
