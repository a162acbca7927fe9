/** Texts of approvals. */
export const words = import.meta.glob<Record<string, unknown>>("../../approvals.de.json", {
    eager: true,
    import: "default",
});
