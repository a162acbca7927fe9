/** Texts of person files and erasure. */
export const words = import.meta.glob<Record<string, unknown>>("../../privacy.en.json", {
    eager: true,
    import: "default",
});
