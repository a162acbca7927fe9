/** Texts of records. */
export const words = import.meta.glob<Record<string, unknown>>("../../{records,contentRules,evidence,review}.de.json", {
    eager: true,
    import: "default",
});
