/** Texts of alerts and the emergency folder. */
export const words = import.meta.glob<Record<string, unknown>>("../../{alerts,folder}.de.json", {
    eager: true,
    import: "default",
});
