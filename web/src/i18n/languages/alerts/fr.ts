/** Texts of alerts. */
export const words = import.meta.glob<Record<string, unknown>>("../../alerts.fr.json", {
    eager: true,
    import: "default",
});
