/** Texts of failover drills. */
export const words = import.meta.glob<Record<string, unknown>>("../../drills.de.json", {
    eager: true,
    import: "default",
});
