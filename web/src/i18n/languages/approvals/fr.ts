/** Texts of approvals. */
export const words = import.meta.glob<Record<string, unknown>>("../../approvals.fr.json", {
    eager: true,
    import: "default",
});
