/** Texts of alerts. */
export const words = import.meta.glob<Record<string, unknown>>("../../alerts.it.json", {
    eager: true,
    import: "default",
});
