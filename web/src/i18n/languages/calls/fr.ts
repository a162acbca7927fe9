/** Texts of calls and meetings. */
export const words = import.meta.glob<Record<string, unknown>>("../../{calls,callOthers,meetings,telephones}.fr.json", {
    eager: true,
    import: "default",
});
