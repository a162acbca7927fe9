/** Texts of records. */
export const words = import.meta.glob<Record<string, unknown>>("../../records.en.json", {
    eager: true,
    import: "default",
});
