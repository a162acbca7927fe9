/** Texts of the checks before sending. */
export const words = import.meta.glob<Record<string, unknown>>("../../contentChecks.fr.json", {
    eager: true,
    import: "default",
});
