/** Texts of the checks before sending. */
export const words = import.meta.glob<Record<string, unknown>>("../../contentChecks.de.json", {
    eager: true,
    import: "default",
});
