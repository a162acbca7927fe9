/** Texts of records. */
export const words = import.meta.glob<Record<string, unknown>>("../../{records,contentRules,evidence}.it.json", {
    eager: true,
    import: "default",
});
