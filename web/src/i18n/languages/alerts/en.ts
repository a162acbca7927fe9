/** Texts of alerts. */
export const words = import.meta.glob<Record<string, unknown>>("../../alerts.en.json", {
    eager: true,
    import: "default",
});
