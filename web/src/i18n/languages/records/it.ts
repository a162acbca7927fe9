/** Texts of records. */
export const words = import.meta.glob<Record<string, unknown>>("../../records.it.json", {
    eager: true,
    import: "default",
});
