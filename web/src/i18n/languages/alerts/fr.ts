/** Texts of alerts and the emergency folder. */
export const words = import.meta.glob<Record<string, unknown>>("../../{alerts,folder}.fr.json", {
    eager: true,
    import: "default",
});
