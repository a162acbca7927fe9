/** Texts of failover drills. */
export const words = import.meta.glob<Record<string, unknown>>("../../drills.fr.json", {
    eager: true,
    import: "default",
});
