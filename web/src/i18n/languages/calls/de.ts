/** Texts of calls and meetings. */
export const words = import.meta.glob<Record<string, unknown>>("../../{calls,meetings}.de.json", {
    eager: true,
    import: "default",
});
