/** Texts of alerts. */
export const words = import.meta.glob<Record<string, unknown>>("../../alerts.de.json", {
    eager: true,
    import: "default",
});
