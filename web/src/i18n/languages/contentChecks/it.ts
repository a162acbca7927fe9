/** Texts of the checks before sending. */
export const words = import.meta.glob<Record<string, unknown>>("../../contentChecks.it.json", {
    eager: true,
    import: "default",
});
