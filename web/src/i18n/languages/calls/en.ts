/** Texts of calls and meetings. */
export const words = import.meta.glob<Record<string, unknown>>("../../{calls,callOthers,meetings,telephones}.en.json", {
    eager: true,
    import: "default",
});
