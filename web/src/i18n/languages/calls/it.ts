/** Texts of calls and meetings. */
export const words = import.meta.glob<Record<string, unknown>>("../../{calls,meetings}.it.json", {
    eager: true,
    import: "default",
});
