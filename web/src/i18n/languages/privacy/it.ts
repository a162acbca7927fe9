/** Texts of person files and erasure. */
export const words = import.meta.glob<Record<string, unknown>>("../../privacy.it.json", {
    eager: true,
    import: "default",
});
